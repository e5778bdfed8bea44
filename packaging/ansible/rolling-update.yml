# Updates and reboots the nodes of a cluster in turn. hadoctor runs on this computer, with its own ssh.
#   ansible-playbook -i INVENTORY rolling-update.yml -e nodes=GROUP -e 'update="apt-get -y upgrade"'
# Name the settings with your own requests: -e '{"hadoctor_options": ["--config", "/path/to/hadoctor.toml"]}'
# The hosts of the group must have the cluster's node names. The nodes need nothing installed.
# Nobody is asked: a node is stopped even if a service has no request, and so was not tried on its new node.
- hosts: "{{ nodes }}"
  serial: 1
  any_errors_fatal: true
  gather_facts: false
  become: false
  vars:
    # All hosts of the group, also with --limit: this computer may not reach them by the nodelist.
    logins: >-
      {% for name in query('inventory_hostnames', nodes) -%}
      {{ hostvars[name].ansible_user ~ '@' if hostvars[name].ansible_user | default('') else '' -}}
      {{ hostvars[name].ansible_host | default(name) }}{{ '' if loop.last else ',' }}
      {%- endfor %}
    node_options: "--on {{ logins | quote }} {{ hadoctor_options | default([]) | map('quote') | join(' ') }}"
  tasks:
    - &wait
      name: Wait until the cluster is healthy and its replicas are current
      local_action: command hadoctor diagnose --wait {{ wait | default(600) }} {{ node_options }}
      changed_when: false
    - name: Ask whether this node may be stopped
      local_action: command hadoctor plan --stop {{ inventory_hostname }} {{ node_options }} --fail-on unsafe
      changed_when: false
    - name: Move the services away, and bring them back unless they work
      local_action: command hadoctor drill {{ inventory_hostname }} {{ node_options }} --keep-standby --yes
    - become: true
      block:
        - {name: Leave the cluster, command: systemctl stop pacemaker corosync}
        - {name: Update, shell: "{{ update }}"}
        - {name: Reboot, reboot: {}}
    - name: Join the cluster, if that is safe and has not happened at boot
      local_action: >-
        command hadoctor diagnose {{ node_options }} --fix-cluster --yes
        --allow failover --select RUN017,RUN018,RUN020,RUN021 --format json-summary
      register: join
      changed_when: join.stdout | default('') != '' and (join.stdout | from_json).changed
      failed_when: false  # The next task judges the result.
    - *wait
