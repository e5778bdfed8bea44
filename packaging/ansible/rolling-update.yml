- hosts: "{{ nodes }}"
  serial: 1
  any_errors_fatal: true
  gather_facts: false
  tasks:
    - &wait
      name: Wait until the cluster is healthy and its replicas are current
      local_action: command hadoctor diagnose --wait {{ wait | default(600) }} --on {{ inventory_hostname }}
    - name: Ask whether this node may be stopped
      local_action: command hadoctor plan --stop {{ inventory_hostname }} --on {{ inventory_hostname }} --fail-on unsafe
    - become: true
      block:
        - name: Move the services away, and bring them back unless they work
          command: hadoctor drill --keep-standby --yes
        - {name: Leave the cluster, command: systemctl stop pacemaker corosync}
        - {name: Update, shell: "{{ update }}"}
        - {name: Reboot, reboot: {}}
    - name: Join the cluster, if that is safe and has not happened at boot
      local_action: >-
        command hadoctor diagnose --on {{ inventory_hostname }} --fix-cluster --yes
        --allow failover --select RUN017,RUN018,RUN020,RUN021
      failed_when: false  # The next task judges the result.
    - *wait
