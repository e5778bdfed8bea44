#compdef hadoctor

_hadoctor_words() {
    compset -P '*,'
    if [[ $1 != *= ]]; then
        compadd -M 'm:{a-z}={A-Z}' -- "$@"
    elif compset -P '*='; then
        _files
    else
        compadd -Q -S '' -- "$@"
    fi
}

local command names
if ((CURRENT > 2)); then
    command=$words[2]
    shift words
    ((CURRENT--))
elif [[ $PREFIX == -* ]]; then
    command=-
fi
case $command in
@TABLE@
esac
