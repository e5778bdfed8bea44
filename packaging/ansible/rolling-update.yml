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
        - {name: Leave the cluster, command: systemctl stop pacemaker corosync}
        - {name: Update, shell: "{{ update }}"}
        - {name: Reboot, reboot: {}}
        - {name: Join the cluster, command: systemctl start pacemaker}
    - *wait
