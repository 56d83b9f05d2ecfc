# Puts cluster.yaml and its drop-ins on servers that run Baton, and applies them. It stops no group.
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

    # It runs each time, so that a run that was refused or interrupted is finished by the next one.
    - name: Apply them
      ansible.builtin.command:
        argv: ["{{ baton }}", reload, --config, "{{ folder }}/cluster.yaml", --json]
      register: reloaded
      changed_when: reloaded.rc == 0 and (reloaded.stdout | from_json).changed
