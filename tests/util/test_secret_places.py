"""Where the secrets are in configurations, scripts and messages, also in damaged ones."""

import pytest

from hadoctor.util.secrets import mask_named_secrets, mask_secrets, secret_places
from tests.util.marked import masked, plain, table

LONG = "Zq7Xw9Kv4J" * 3
SIXTEEN_DIFFERENT = ("ABCDEFGHIJKLMNO1" * 5)[:65]

ASSIGNMENTS = {
    "alone": "password=«abc»",
    "another name": "login=abc",
    "one character": "pwd=«a» b",
    "empty": "password=",
    "empty before a parameter": "params password= ip=1",
    "two": "a password=«abc» login=me secret=«def» b",
    "after a harmless name": "token=3000 password=«abc»",
    "a name within the value": "password=«secret=a» b",
    "blank before the sign": "set password =«abc» b",
    "blank after the sign": "set password= «abc» b",
    "tabs around the sign": "set password\t=\t«abc» b",
    "double quotes": 'password=«"a b"» c',
    "single quotes": "password=«'a b'» c",
    "escaped quote": 'password=«"a\\" b"» c',
    "escaped blank": "password=«a\\ b» c",
    "quotes within the word": "password=«a'b c'd» e",
    "continued within quotes": 'password=«"a\\\n b"» c',
    "continued within single quotes": "password=«'a\\\r\n b'» c",
    "continued within the word": "password=«a\\\nb» c",
    "continued after the word": "password=«a»\\\n b",
    "continued before the word": "password=\\\r\n «a» b",
    "unclosed quote": 'password=«"a b=c»\nd e',
    "unclosed single quote": "password=«a'b c=d»\ne",
    "quote closed in the next line": 'password=«"a\nb c"» d',
    "the next line has its own quotes": 'password=«"a»\nip="1"',
    "the pair in quotes": 'a "password=«b c»" d',
    "the pair in single quotes": "a 'password=«b c»' d",
    "the pair in quotes, with an escape": 'a "password=«b\\" c»" d',
    "the pair in an unclosed quote": 'a "password=«b» c',
    "the pair in quotes is not an nvpair": 'a "password=«b»" value=c',
    "the pair in an attribute": '<a b="password=«c d»"/>',
    "the pair in a list": '{"password=«c d»", "e"}',
    "a quote that was closed before": '"a" password=«b» c" d',
    "a quote before the tag": "it's <a> <b password=«c» d' e",
    "long option": "run --password «abc» d",
    "long option with a sign": "run --password=«abc» d",
    "long option that begins a line": "run\n  --password «abc» d\n# --secret «e» f",
    "a digit before the name": "db2pass=«abc»",
    "a digit as a typo": "s3cret=«abc»",
    "option that names a file": "run --password-file abc",
    "a word in a sentence": "the password is wrong",
    "a value that Pacemaker stores elsewhere": 'password="lrm://"',
    "a value that only begins so": "password=«lrm://a»",
    "INI": "[client]\npassword = «a b»\nuser = c",
    "INI comment": "\t# secret = «a b»",
    "YAML": "a:\n  secret: «a b»\r\n  user: c",
    "a colon within a sentence": "no secret: a b",
    "ha_cluster": "- name: passwd\n  value: «a b»\n- name: ip\n  value: c",
    "ha_cluster in one line": "{name: 'passwd', value: «a}»",
    "ha_cluster without a value": "- name: passwd # a",
    "ha_cluster with more pairs": "[{name: passwd, value: «a}b»}, {name: ip, value: c}]",
    "ha_cluster with a pair in quotes": "[{name: passwd, value: «'a}, {name: b'»}, {name: pwd, value: «c}]»",
    "ha_cluster without its label": "- id: passwd\n  value: a",
    "a long value that pcs broke": f"password=«{LONG}a\n        bc==»\n  ip=1",
    "a value too short to be broken": f"password=«{LONG}»\n        bc",
    "a short value far into the text": f"{LONG} password=«a»\n        bc",
    "a next line with less indentation": f"password=«{LONG}a»\n       bc",
    "a next line with a parameter": f"password=«{LONG}a»\n        ip=1",
    "sudo's working directory": "PWD=/root ; USER=root ; password=«a»",
    "PWD elsewhere": "PWD=«/root» ; a",
}
PARAMETERS = {
    "a blank in the value": "params password=«a b c» ip=1",
    "a blank outside parameters": "password=«a» b c ip=1",
    "parameters in the line before": "params ip=1\npassword=«a» b",
    "parameters in a continued line": "x\ny\nparams \\\n password=«a b»\nc",
    "the same with CRLF": "params \\\r\n password=«a b»\r\nc",
    "a long statement": "params " + "a=1 " * 500 + "password=«a b»",
    "words after a quoted pair": 'params "password=«a" b c» ip=1',
    "one word after a quoted pair": 'params "password=«a" b» ip=1',
    "a parameter after a quoted pair": 'params "password=«a»" ip=1',
    "a bracket after a quoted pair": 'params "password=«a»"} b',
    "a quoted parameter follows": 'params password=«a» "ip=1"',
    "a reference follows": "params password=«a» $id-ref=b",
    "padding is not a parameter": "params password=«a b== c=» ip=1",
    "no sign": "params password «a b» ip=1",
    "no sign, in a continued line": "params\\\npassword «a»",
    "no sign, after CRLF": "params\\\r\npassword «a»",
    "no sign, misspelt": "params pasword «a» ip=1",
    "no sign, in quotes": 'params "password «a"»',
    "no sign, escaped quote": 'params \\"password «a»',
    "a word of a description": 'params a="the password is b" ip=1',
    "a value that is such a word": "params mode=secret a",
    "a name that only begins like one": "params token_cache=1 a",
    "a name that only contains one": "params " + "a" * 31 + "tokens b",
    "corosync's token, alone": "token 3000",
}
NVPAIRS = {
    "name first": '<nvpair id="a" name="password" value="«b c»"/>',
    "value first": "<nvpair value='«b»' id='a' name='password'/>",
    "another name": '<nvpair id="a" name="login" value="b"/>',
    "only the id": '<nvpair id="a-password" name="login" value="b"/>',
    "only the value": '<nvpair id="a" name="mode" value="password"/>',
    "a name that only contains one": '<nvpair id="a" name="token_cache" value="b"/>',
    "a reference": '<nvpair id-ref="a" name="password" value="«b»"/>',
    "neighbours": '<nvpair name="a" value="b"/><nvpair name="pwd" value="«c»"/><nvpair value="d"/>',
    "several lines": '<nvpair\n name = "password"\n value = "«b»"\n/>',
    "with an end tag": '<nvpair name="password" value="«b»" id="c"></nvpair>',
    "no value": '<nvpair name="password" id="a"/> b',
    "empty value": '<nvpair name="password" value=""/>',
    "another tag": '<attribute name="password" value="«b»" kind="c"/>',
    "another tag without a value": '<parameter name="password" unique="0"> value=a',
    "another tag and attribute": '<a kind="password" value="b"/>',
    "misspelt value": '<nvpair id="a" name="password" vlue="«b»"/>',
    "misspelt name": '<nvpair id="a" nme="password" value="«b»"/>',
    "a sign in the name": '<nvpair name="password=" value="«b»"/>',
    "misspelt tag": '<nvpiar id="a" name="password" vlue="«b»"/>',
    "a blank before the id": '<nvpair id= "password" name="a" value="b"/>',
    "no blank before the name": '<nvpair value="«b" »name="password"«x/>»',
    "an assignment within a value": '<nvpair name="options" value="password=«b»"/>',
    "far into the text": " " * 3000 + '<nvpair value="«b»" name="password"/>',
    "a long value first": '<nvpair value="«' + "b" * 2000 + '»" name="password"/>',
    "unclosed value": '<nvpair name="password" value="«b/>»<nvpair name="a" value="c"/>',
    "unclosed value before an end tag": '<nvpair name="password" value="«b/>»</a>',
    "unclosed value before another tag": '<nvpair name="password" value="«b/>»\n  <op id="a"/>',
    "unclosed value at the end": '<nvpair name="password" value="«b\nc»',
    "closed too early": '<nvpair name="password"«> b»',
    "no quotes": "<nvpair name=password value=«b/>»",
    "escaped XML": "name=&quot;password«&quot; value=&quot;b&quot;»",
    "no tag": 'name="password" value="«b"»',
    "no tag, value first": 'value="«b" »name="password"',
    "no tag and no value": 'name="password" b',
    "no tag, and a value far away": 'name="password"' + " b" * 100 + " value=c",
    "damaged, value first": '<nvpair value="«b »name="password"«/>»',
    "damaged, misspelt value first": '<nvpair vlue=«"b »name="password"«/>»',
    "damaged, after an open nvpair": '<nvpair value="a" <nvpair name="pwd" value="«b»',
    "damaged, after a closed tag": '<a value="a"/> name="pwd" value="«b»',
    "damaged, after two closed tags": '<a/><b value="a"/> name="pwd" value="«b»',
    "damaged, before a closed tag": '<nvpair value="«b »name="pwd"«/>»<nvpair name="a"/>',
    "a name after an nvpair": '<nvpair name="a" value="b"/> name="password" c',
}
KEYS = {
    "key": "\tkey: «a b» \nkeyfile: c",
    "with a sign": "key = «abc»",
    "in a comment": "a # key: «abc»",
    "after a brace": "{ key: «abc }»",
    "after a carriage return": "a\rkey: «abc»\rb",
    "corosync-cmapctl": "a\ntotem.key (str) = «abc»\nb",
    "a word in a sentence": "the key: abc",
    "no colon": "totem {\n key «abc» \n}",
    "no colon outside corosync.conf": "totem\n key abc",
    "a comment without a colon": "totem {\n # key abc\n}",
    "misspelt": "totem: {\n kye: «abc»\n ey: «d»\n eky: «e»\n KEEY: «f»\n}",
    "another option": "totem {\n keyfile: abc\n key_x: d\n}",
    "broken across lines": "totem {\n key: «abc\ndef\nghi»\n}",
    "65 random characters": f"totem {{ a «{SIXTEEN_DIFFERENT}» }}",
    "joined to its name": f"totem {{ a key«{SIXTEEN_DIFFERENT}+/=» }}",
    "64 random characters": f"totem {{ a {SIXTEEN_DIFFERENT[:64]} }}",
    "15 different characters": f"totem {{ a {SIXTEEN_DIFFERENT.replace('O', 'A')} }}",
    "no digit": f"totem {{ a {SIXTEEN_DIFFERENT.replace('1', 'P')} }}",
    "a long path": f"totem {{ a /{SIXTEEN_DIFFERENT} }}",
    "random characters outside corosync.conf": SIXTEEN_DIFFERENT,
    "a timeout": "token=3000 token='1234567' TOKEN=3s token=30sec, (token=1)",
    "a token of eight digits": "token=«12345678»",
    "a token that begins with a digit": "token=«3abcd» a token=«3a4»",
    "a template for the timeout": "token: {{ a }}\ntoken: <%= b %>",
    "a token": "token: «abc»",
    "a token in corosync.conf": "totem {\n token: abc\n}",
    "a resource's token beside corosync.conf": "totem {\n}\nparams token=«abc»",
    "an ambiguous name in corosync.conf": "totem {\n community: abc\n}",
    "a certain name in corosync.conf": "totem {\n PASSWORD: «abc»\n}",
    "a number as a password": "password=«3000»",
}
LOGINS = {
    "URL": "https://me:«a:b»@host/",
    "URL with reserved characters": "amqp://me:«a@b/c#d?e:f'g»@host:5672/ x@y",
    "URL whose password begins like a port": "amqp://me:«12/a»@mq.example.com/",
    "URL with an address as the user": "smtp://me@example.com:«abc»@host",
    "two URLs": "a://me:«b@c»@host,a://me:«d»@host",
    "URL in an element": "<a>http://host:80</a><b>me@example.com</b>",
    "login with an at sign": "to me:«a@b»@db.example.com",
    "URL without a user": "redis://:«abc»@host",
    "URL without a password": "https://me@host:80/",
    "URL with a port": "https://host:80/a@b",
    "no scheme, with a domain": "me:«abc»@db.example",
    "no scheme, with a port": "dsn=me:«abc»@db:5432",
    "no scheme, IPv6": "'me:«abc»@[::1]'",
    "no scheme, Go": '"me:«abc»@tcp(db)" (me:«abc»@unix(/a))',
    "no scheme and a bare host": "me:abc@db",
    "template units": "systemd:pg@15.service service:pg@15.service",
    "mail address": "mailto:me@example.com",
}
COMMANDS = {
    "pcs host auth": "pcs host auth n1 -u me -p «abc» n2",
    "pcs cluster auth": "pcs cluster auth -p«'a b'» n2",
    "pcs local-auth": "pcs client local-auth \\\n -p \\\n «abc»",
    "pcs auth in YAML": "pcs host auth n1\n  -u me\n  -p «abc»",
    "a misspelt auth": "pcs host auht n1 n2 -u me -p «abc»",
    "a misspelt host, and -p first": "pcs hots auth -p«abc» -ume n1",
    "a misspelt auth in YAML": "pcs host auht n1\n  -u me\n  -p «abc»",
    "after another pcs command": "pcs status; mkdir -p abc; pcs host auht n1 -u me -p «abc»",
    "-p without -u": "pcs status && mkdir -p abc",
    "-p of the next command": "pcs host auth n1\nmkdir -p abc",
    "-p of the command before": "mkdir -p abc; pcs host auth n1",
    "echo into chpasswd": "echo «me:abc» | chpasswd",
    "printf into passwd": "printf «abc»|sudo /usr/bin/passwd --stdin me",
    "echo through ssh": "echo «abc» | ssh n1 passwd",
    "echo into another program": "echo abc | grep passwd",
    "here-string": "passwd --stdin me <<< «a b»\nc",
    "here-string of another program": "cat <<< abc # passwd",
    "cibsecret": "cibsecret set ip any «abc» d",
    "cibsecret with options": "cibsecret -C -V set ip any «abc»",
    "cibsecret without a value": "cibsecret get ip any abc",
    "within the crm shell": "param ip set 'passwd' «abc» d",
    "crm with another name": "crm resource param ip set login abc",
    "crm with tabs": "crm\tresource\tparam\tip\tset\tpasswd\t«abc»",
    "cibsecret with tabs": "cibsecret\tset\tip\tany\t«abc»",
    "crm_resource with another name": "crm_resource -r password -p login -v abc",
    "joined options": "crm_attribute -n passwd -Qv «abc» -N n1",
    "the name is in another command": "crm_attribute -n passwd -G\ncrm_attribute -n a -v b",
    "the value is in another command": "ls -v a\ncrm_attribute -n passwd -G\nls -v b",
    "a change in Pacemaker's log": "nvpair[@id='f-a-pwd']:  @value=«a b»\nc",
    "a change with a numbered id": "nvpair[@id='f-PASSWORD-0']: @value=«abc»",
    "a change of another value": "nvpair[@id='token-a-ip']:  @value=abc",
}
MESSAGES = {
    "Authorization": "Authorization: Basic «YWJj+/=» a, authorization: token «b.c»",
    "Authorization in JSON": '"Authorization": "bearer «a-b_c~»"',
    "Authorization in a sentence": "Authorization: failed again",
    "Bearer": "sent Bearer «0123456789abcdef» a",
    "Bearer in a sentence": "sent Bearer 0123456789abcde a",
    "Oracle with options": "sqlplus -S -L me/«abc»@db",
    "Oracle with quotes": 'expdp userid=me/«"a b"»@db',
    "Oracle without a login": "sqlplus / as sysdba",
    "a path of another program": "cat me/abc@db",
    "a label": "sent password: «a1» b (Password: «'c d'» e)",
    "a label and a cause": "wrong password: access denied; Password: su: failure",
    "MySQL": "(using password: YES) (using password: NO)",
    "a password that begins like MySQL's": "(using password: «NOT1» )",
    "JSON": '{"a": "b", "API_KEY":"«c\\" d»", "e": "f"}',
    "Python": "{'secret': '«b»', 'e': 'f'}",
    "JSON with a harmless name": '{"password_file": "b", "token": "c"}',
    "exit reason": '<nvpair name="pwd" value="«abcd»"/>abcd<a exit-reason="no «abcd»"/>abcd',
    "exitreason": '<nvpair name="pwd" value="«abcd»"/><a exitreason="«abcd»"/>',
    "exit_reason": '<nvpair name="pwd" value="«abcd»"/><a exit_reason="«abcd»"/>',
    "another reason": '<nvpair name="pwd" value="«abcd»"/>reason="abcd" exit-reason=""',
    "exit reason without passwords": 'exit-reason="abcd"',
}
VARIABLES = {
    "shell": "A=«'b c'»\nB=d\npassword=«$A»",
    "braces": 'A=«b»\npassword=«"${A}"»',
    "through another variable": "A=«b»\nB=«$A»\nC=d\npassword=«$B»",
    "assigned twice": "A=«b»\nA=«c»\npassword=«$A»",
    "two secrets": "A=«b»\nB=«c»\npassword=«$A» secret=«$B»",
    "unknown variable": "A=b\npassword=«$B»",
    "variables that use each other": "A=«$B»\nB=«$A»\npassword=«$A»",
    "used elsewhere": "A=b\nB=c\nip=$A password=«d» login=$B",
    "Ansible": "a: «b c»\nd: e\nrun password=«{{ a }}»",
    "Ansible's loop": "a: «b»\nsecret: «{{item.a}}»",
    "Ansible, used further on": "a: b\nrun password=«{{ c }}»" + " " * 100 + "{{ a }}",
    "Ansible, used before": "a: b\nrun {{ a }} password=«c» {{ a }}",
    "corosync's timeout": "A=3000\ntotem token=«$A»",
    "corosync's timeout, with a long name": "TIMEOUT=3000\ntotem token=«$TIMEOUT»",
    "a variable with token in its name": "token_1=«b»\npassword=«$token_1»",
    "a token elsewhere": "token=1\nA=«b»\npassword=«$A»\ntoken=2",
}


@table(ASSIGNMENTS)
def test_assignments(text):
    assert mask_named_secrets(plain(text)) == masked(text)


@table(PARAMETERS)
def test_parameters_of_resources(text):
    assert mask_named_secrets(plain(text)) == masked(text)


@table(NVPAIRS)
def test_nvpairs(text):
    assert mask_named_secrets(plain(text)) == masked(text)


@table(KEYS)
def test_the_key_and_the_token_of_corosync(text):
    assert mask_named_secrets(plain(text)) == masked(text)


@table(LOGINS)
def test_logins(text):
    assert mask_named_secrets(plain(text)) == masked(text)


@table(COMMANDS)
def test_commands(text):
    assert mask_named_secrets(plain(text)) == masked(text)


@table(MESSAGES)
def test_messages(text):
    assert mask_named_secrets(plain(text)) == masked(text)


@table(VARIABLES)
def test_variables(text):
    assert mask_named_secrets(plain(text)) == masked(text)


@pytest.mark.parametrize(
    "start",
    ["stonith:fence_x", "primitive a b", "stonith create a b", "stonith update a b",
     "resource create a b", "resource update a b", "Attributes:", "Options:"],
)  # fmt: skip
def test_what_begins_the_parameters(start):
    text = f"{start} password=«a b» ip=1"
    assert mask_named_secrets(plain(text)) == masked(text)


@pytest.mark.parametrize(
    "end",
    ["op", "meta", "params", "utilization", "operations", "clone", "promotable", "--force",
     "--group", "--disabled", "--wait", "--no-default-ops", "&&", "||"],
)  # fmt: skip
def test_what_ends_the_parameters(end):
    text = f"params password=«a {end}x» {end} b"
    assert mask_named_secrets(plain(text)) == masked(text)


@pytest.mark.parametrize(
    "name", ["passwd", "PASSWORD", "monpassword", "token", "community", "test_pass", "secret",
             "apikey", "api_key"],
)  # fmt: skip
def test_a_value_that_is_joined_to_its_name(name):
    text = f"params {name}«Zq7» ip=1"
    assert mask_named_secrets(plain(text)) == masked(text)


@pytest.mark.parametrize("program", ["sqlplus", "rman", "dgmgrl", "expdp", "impdp", "sqlldr"])
def test_the_clients_of_oracle(program):
    text = f"{program} me/«abc»@db"
    assert mask_named_secrets(plain(text)) == masked(text)


@pytest.mark.parametrize("command", ["param", "secret", "meta", "attribute", "status-attr"])
def test_the_commands_of_crm_that_set_a_value(command):
    text = f"crm {command} a set passwd «abc»\ncrm {command} a set ip abc"
    assert mask_named_secrets(plain(text)) == masked(text)


@pytest.mark.parametrize(
    "command",
    [
        "crm_resource -p {} -v {}",
        "crm_resource --set-parameter {} --parameter-value {}",
        "crm_attribute --attr-name {} --attr-value {}",
        "attrd_updater --name {} --update-both {}",
        "attrd_updater -n {} -U {}",
        "attrd_updater -n {} -B {}",
    ],
)
def test_the_options_of_pacemakers_tools(command):
    text = command.format("pwd", "«abc»") + "\n" + command.format("ip", "abc")
    assert mask_named_secrets(plain(text)) == masked(text)


@pytest.mark.parametrize("offset", range(4085, 4099))
def test_a_secret_at_the_border_of_two_chunks(offset):
    text = "pwd=«a»".ljust(offset) + "secret=«b»" + " " * 5000 + "pwd=«c»"
    assert mask_named_secrets(plain(text)) == masked(text)


@table(
    {
        "found in another order": "a://b:«c»@d\nkey: «e»\npwd=«f»",
        "one within another": "pwd=«a://b:c@d»",
        "an empty one": '{"secret": ""} pwd=«a»',
    }
)
def test_places_are_in_order_and_do_not_overlap(text):
    marks = [at for at, character in enumerate(text) if character in "«»"]
    offsets = [at - earlier for earlier, at in enumerate(marks)]
    assert secret_places(plain(text)) == list(zip(offsets[::2], offsets[1::2], strict=True))


def test_only_a_message_loses_the_arguments_of_unknown_programs():
    assert mask_named_secrets(b"pwd=a; tool -x b") == b"pwd=** tool -x b"
    assert mask_secrets(b"pwd=a\ntool -x b") == b"pwd=*\ntool -x *"
