- hosts: "{{ nodes }}"
  serial: 1
  any_errors_fatal: true
  gather_facts: false
  vars:
    plan: hadoctor plan --stop {{ inventory_hostname }} --on {{ inventory_hostname }} --format json
    standby: crm_standby --node {{ inventory_hostname }} --lifetime reboot
    old: "{{ (before.stdout | from_json).stop }}"
    new: "{{ (after.stdout | from_json).stop }}"
  tasks:
    - &wait
      name: Wait until the cluster is healthy and its replicas are current
      local_action: command hadoctor diagnose --wait {{ wait | default(600) }} --on {{ inventory_hostname }}
    - name: Ask whether this node may be stopped
      local_action: command {{ plan }} --fail-on unsafe
      register: before
    - block:
        - {name: Move the services away, become: true, command: "{{ standby }} --update on"}
        - {name: Wait for the moves, become: true, command: crm_resource --wait --timeout=600s}
        - name: Make the requests, which must fare as before
          local_action: command {{ plan }}
          register: after
          retries: "{{ tries | default(6) }}"
          delay: 3
          until:
            - after.rc == 0
            - new.requests | map(attribute='outcome') | difference(old.requests | map(attribute='outcome')) == []
            - new.requests | map(attribute='status') | difference(old.requests | map(attribute='status')) == []
      rescue:
        - {name: End the standby, become: true, command: "{{ standby }} --delete"}
        - name: Do not stop this node
          fail:
            msg: "To bring the services back: {{ old.if_refused | map(attribute='command') | list }}"
    - become: true
      block:
        - {name: Leave the cluster, command: systemctl stop pacemaker corosync}
        - {name: Update, shell: "{{ update }}"}
        - {name: Reboot, reboot: {}}
    - name: Join the cluster, if that is safe and has not happened at boot
      local_action: >-
        command hadoctor diagnose --on {{ inventory_hostname }} --fix-cluster --yes
        --allow failover --select RUN017,RUN018,RUN020,RUN021
      failed_when: false  # The next task judges the result.
    - *wait
