# Updates and reboots the nodes of a cluster in turn. hadoctor runs on this computer, with its own ssh.
#   ansible-playbook -i INVENTORY rolling-update.yml -e nodes=GROUP -e 'update="apt-get -y upgrade"'
# Name the settings with your own requests: -e '{"hadoctor_options": ["--config", "/path/to/hadoctor.toml"]}'
- hosts: "{{ nodes }}"
  serial: 1
  any_errors_fatal: true
  gather_facts: false
  become: false
  vars:
    # In a local action, a plain ansible_host would be this computer.
    node_host: "{{ hostvars[inventory_hostname].ansible_host | default(inventory_hostname) }}"
    node_user: "{{ hostvars[inventory_hostname].ansible_user | default('') }}"
    node_login: "{{ (node_user ~ '@' ~ node_host if node_user else node_host) | quote }}"
    node_options: "--on {{ node_login }} {{ hadoctor_options | default([]) | map('quote') | join(' ') }}"
  tasks:
    - &wait
      name: Wait until the cluster is healthy and its replicas are current
      local_action: command hadoctor diagnose --wait {{ wait | default(600) }} {{ node_options }}
    - name: Ask whether this node may be stopped
      local_action: command hadoctor plan --stop {{ inventory_hostname }} {{ node_options }} --fail-on unsafe
    - name: Move the services away, and bring them back unless they work
      local_action: command hadoctor drill {{ node_options }} --keep-standby --yes
    - become: true
      block:
        - {name: Leave the cluster, command: systemctl stop pacemaker corosync}
        - {name: Update, shell: "{{ update }}"}
        - {name: Reboot, reboot: {}}
    - name: Join the cluster, if that is safe and has not happened at boot
      local_action: >-
        command hadoctor diagnose {{ node_options }} --fix-cluster --yes
        --allow failover --select RUN017,RUN018,RUN020,RUN021
      failed_when: false  # The next task judges the result.
    - *wait
