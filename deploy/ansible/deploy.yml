# Installs or updates the hosts, one at a time: ansible-playbook -i inventory.yml deploy.yml
- name: Prepare the hosts
  hosts: nodes
  become: true
  tasks:
    - name: Check the names of the settings
      ansible.builtin.assert:
        that: settings | reject('match', '[A-Za-z_][A-Za-z0-9_.:-]*$') | list | length == 0
        fail_msg: "A name in 'settings' is invalid. Use letters, digits, '_', '-', '.' and ':', and begin with a letter or '_'."
        quiet: true

    - name: Identify the version
      ansible.builtin.stat: {path: "{{ archive }}"}
      delegate_to: localhost
      become: false
      run_once: true
      register: packed

    - name: Look for ICU, which .NET needs
      ansible.builtin.find: {paths: /usr/lib, patterns: "libicuuc.so.*", recurse: true, depth: 2}
      register: icu

    - name: Install ICU
      when: icu.matched == 0
      block:
        - name: Update the list of packages
          ansible.builtin.apt: {update_cache: true}

        # The name contains the version, which differs between distributions.
        - name: Find the package
          ansible.builtin.command: apt-cache search --names-only '^libicu[0-9]+$'
          register: icu_packages
          changed_when: false

        - name: Install the package
          ansible.builtin.apt: {name: "{{ icu_packages.stdout.split()[0] }}"}

    - name: Install libmsquic, for QUIC between the hosts
      when: msquic_source | length > 0
      ansible.builtin.script: install-msquic.sh
      environment:
        LC_ALL: C
        MSQUIC_REPOSITORY: "{{ msquic_source }}"
        MSQUIC_KEYS: "{{ msquic_keys | default('BC528686B50D79E339D3721CEB3E94ADBE1229CF,AA86F75E427A19DD33346403EE4D7792F748182B') }}"
      register: msquic
      changed_when: "'Setting up libmsquic' in msquic.stdout | default('')"
      failed_when: false

    - name: Report that libmsquic was not installed
      when: msquic.rc | default(0) != 0
      ansible.builtin.debug:
        msg:
          - "WARNING: libmsquic was not installed or updated. Without it, this host connects over TCP instead of QUIC."
          - "{{ msquic.stdout_lines[-5:] + msquic.stderr_lines[-5:] }}"

    # A host loads the library when it starts.
    - name: Schedule a restart for the new library
      when: msquic.changed
      ansible.builtin.file: {path: "/opt/{{ app }}/started", state: absent}

    - name: Create the user
      ansible.builtin.user: {name: "{{ app }}", system: true, create_home: false, shell: /usr/sbin/nologin}

    - name: Create the folder of the version
      ansible.builtin.file: {path: "{{ release }}", state: directory, mode: "0755"}

    - name: Unpack the version
      ansible.builtin.unarchive: {src: "{{ archive }}", dest: "{{ release }}", creates: "{{ release }}/{{ app }}", owner: root, group: root}

    - name: Write the settings
      ansible.builtin.template: {src: settings.env.j2, dest: "/etc/{{ app }}.env", mode: "0600"}
      register: settings_file

    - name: Write the service
      ansible.builtin.template: {src: host.service.j2, dest: "/etc/systemd/system/{{ app }}.service", mode: "0644"}
      register: service_file
  vars:
    msquic_source: "{{ msquic_repository | default('https://packages.microsoft.com') }}"
    release: "/opt/{{ app }}/{{ packed.stat.checksum[:12] }}"

- name: Configure the balancers
  hosts: balancers
  become: true
  tasks:
    - name: Install HAProxy
      ansible.builtin.apt: {name: [haproxy, socat]}

    - name: Write the configuration
      ansible.builtin.template: {src: haproxy.cfg.j2, dest: /etc/haproxy/haproxy.cfg, mode: "0644", validate: haproxy -c -f %s}
      register: balancer_file

    - name: Start HAProxy
      ansible.builtin.systemd: {name: haproxy, enabled: true, state: "{{ 'reloaded' if balancer_file.changed else 'started' }}"}

- name: Start the version
  hosts: nodes
  become: true
  serial: 1
  max_fail_percentage: 0
  vars:
    # Written after a successful update, so that the next run repeats an update that failed or did not start.
    record:
      dest: "/opt/{{ app }}/started"
      content: "{{ packed.stat.checksum }} {{ settings_file.checksum }} {{ service_file.checksum }}"
  tasks:
    - name: Compare with the last successful update
      ansible.builtin.copy: {dest: "{{ record.dest }}", content: "{{ record.content }}", mode: "0600"}
      check_mode: true
      register: started

    - name: Select the version
      ansible.builtin.file: {src: "/opt/{{ app }}/{{ packed.stat.checksum[:12] }}", dest: "/opt/{{ app }}/current", state: link}
      register: selected

    - name: Update the host
      when: selected.changed or started.changed
      block:
        - name: Mark the update as incomplete
          ansible.builtin.file: {path: "{{ record.dest }}", state: absent}

        - name: Send new requests to other hosts
          ansible.builtin.include_tasks: {file: balance.yml}
          vars: {state: drain}

        - name: Restart the service
          ansible.builtin.systemd: {name: "{{ app }}", enabled: true, state: restarted, daemon_reload: true}

        - name: Wait until the host is ready
          ansible.builtin.uri: {url: "http://127.0.0.1:{{ port }}/health/ready"}
          register: health
          until: health.status == 200
          retries: 60
          delay: 1

        - name: Send requests to the host again
          ansible.builtin.include_tasks: {file: balance.yml}
          vars: {state: ready}

        - name: Mark the update as complete
          ansible.builtin.copy: {dest: "{{ record.dest }}", content: "{{ record.content }}", mode: "0600"}
