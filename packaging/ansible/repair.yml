# Plans a repair, shows the plan, and applies it after your yes. With --check, it only plans.
#   ansible-playbook repair.yml -e node=admin@n1,admin@n2
# It uses no inventory: hadoctor runs on this computer, and logs in to these nodes with its own ssh.
- hosts: localhost
  gather_facts: false
  vars:
    plan_file: "{{ lookup('env', 'HOME') }}/hadoctor-repair-{{ node }}.json"
    fix: hadoctor diagnose --on {{ node | quote }} --fix
  tasks:
    - &round
      block:
        - name: Remove the last plan
          file: {path: "{{ plan_file }}", state: absent}
          check_mode: false
          changed_when: false
        - name: Plan
          command: "{{ fix }} --dry-run --output plan={{ plan_file | quote }}"
          register: planned
          check_mode: false
          changed_when: false
          failed_when: planned.rc not in [0, 1, 3] or plan_file is not file
        - name: Show the plan
          debug: {var: planned.stdout_lines}
        - meta: end_play
          when: ansible_check_mode or not (lookup('file', plan_file) | from_json).changes
        - name: Review the plan
          pause: {prompt: Type yes to apply this plan}
          register: review
          failed_when: review.user_input | default('') != 'yes'
        - name: Apply the plan
          command: "{{ fix }} --approve {{ plan_file | quote }} --format json-summary"
          register: applied
          changed_when: applied.stdout != '' and (applied.stdout | from_json).changed
        - name: Show the result
          debug: {msg: "{{ applied.stdout | from_json }}"}
    # A repair can reveal the next fault, which gets a plan and a review of its own.
    - *round
    - *round
