# Copies cluster.yaml and its drop-ins to servers that already run Baton, and applies them without stopping any group.
#   ansible-playbook -i INVENTORY ansible.yaml
- hosts: baton
  become: true
  any_errors_fatal: true
  vars:
    baton: /usr/local/bin/baton
    folder: /etc/baton
  tasks:
    - name: Copy the drop-ins
      ansible.builtin.copy:
        { src: "{{ item }}", dest: "{{ folder }}/plugins/", mode: "0644", directory_mode: "0755" }
      loop: "{{ query('fileglob', 'plugins/*') }}"

    - name: Copy the configuration
      ansible.builtin.copy: { src: cluster.yaml, dest: "{{ folder }}/cluster.yaml", mode: "0644" }

    # This task always runs, so that the next playbook run completes a reload that was refused or interrupted.
    - name: Apply the configuration and the drop-ins
      ansible.builtin.command:
        argv: ["{{ baton }}", reload, --config, "{{ folder }}/cluster.yaml", --json]
      register: reloaded
      changed_when: reloaded.rc == 0 and (reloaded.stdout | from_json).changed
