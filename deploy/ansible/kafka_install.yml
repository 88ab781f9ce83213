# Installs Barnabas on the hosts of the group kafka and starts them as one cluster: ansible-playbook -i hosts kafka_install.yml
# If the archive or the settings have changed, the playbook does a rolling restart and waits for replicas to catch up before each node.
# The release's own scripts in host/ do the work on each host; install_kafka.sh uses them too.
- name: Install
  hosts: kafka
  strategy: linear
  gather_facts: false
  become: true
  any_errors_fatal: true
  vars: &settings
    # Play variables would override the inventory, so each one defaults to the host's variable. Extra variables override both.
    # Do not use the default filter here: since ansible-core 2.19, it also replaces a value that uses an undefined variable.
    # Defaults to the newest archive of a checkout, or to the archive next to an unpacked release.
    default_archive: "{{ query('fileglob', source_root + '/artifacts/barnabas-*-linux-x64.tar.gz') | sort | last | default(source_root + '.tar.gz') }}"
    archive: "{{ hostvars[inventory_hostname].get('archive', default_archive) }}"
    home: "{{ hostvars[inventory_hostname].get('home', '/opt/barnabas') }}"
    data: "{{ hostvars[inventory_hostname].get('data', '/var/lib/barnabas') }}"
    logs: "{{ hostvars[inventory_hostname].get('logs', '/var/log/barnabas') }}"
    service_user: "{{ hostvars[inventory_hostname].get('service_user', 'barnabas') }}"
    open_files: "{{ hostvars[inventory_hostname].get('open_files', 1048576) }}"
    client_port: "{{ hostvars[inventory_hostname].get('client_port', 9092) }}"
    controller_port: "{{ hostvars[inventory_hostname].get('controller_port', 9093) }}"
    start_timeout: "{{ hostvars[inventory_hostname].get('start_timeout', 900) }}"   # per node, for startup and for replicas to catch up, in seconds
    properties: "{{ hostvars[inventory_hostname].get('properties', {}) }}"   # additional server.properties settings, such as {num.partitions: 3}
    command_config: "{{ hostvars[inventory_hostname].get('command_config', '') }}"   # a client properties file on the hosts, for a secured listener
    python_client: "{{ hostvars[inventory_hostname].get('python_client', true) }}"   # install confluent_kafka on the control host
    control_tools: "{{ hostvars[inventory_hostname].get('control_tools', true) }}"   # install the command-line tools in ~/.local on the control host

    source_root: "{{ playbook_dir | dirname | dirname }}"
    scripts: /usr/local/lib/barnabas-service
    release_scripts: "{{ folder.path }}/deploy/ansible/host"
    service: "{{ scripts }}/barnabas-service"
    staged_config: /etc/barnabas.properties.new
    node_ids: "{{ groups['kafka'] | map('extract', hostvars) | map(attribute='node_id', default='') | map('string') | list }}"
    node_address: "{{ hostvars[inventory_hostname].get('ansible_host', inventory_hostname) | regex_replace('^(.*:.*)$', '[\\1]') }}"
    storage_states: "{{ ansible_play_hosts | map('extract', hostvars, ['storage', 'stdout']) | list }}"
    cluster_ids: "{{ storage_states | select('match', 'formatted ') | map('replace', 'formatted ', '') | unique | list }}"
    host_settings:
      INSTALLER: ansible
      INSTALL_DIR: "{{ home }}"
      SERVER_LOGS: "{{ logs }}"
      SERVICE_USER: "{{ service_user }}"
      OPEN_FILES: "{{ open_files }}"
      START_TIMEOUT: "{{ start_timeout }}"
      ADDRESS: "{{ node_address }}:{{ client_port }}"
      COMMAND_CONFIG: "{{ command_config }}"
      ADOPT_DATA: "{{ 'yes' if adopt_data | default(false) | bool else '' }}"
      DROP_PROPERTIES: "{{ [drop_properties | default([])] | flatten | join(',') | replace(' ', '') }}"
      IS_DEFAULT_ARCHIVE: "{{ '' if 'archive' in hostvars[inventory_hostname] else 'yes' }}"
      HAS_PROPERTIES: "{{ 'yes' if 'properties' in hostvars[inventory_hostname] else '' }}"
  tasks:
    - name: Check the inventory
      ansible.builtin.assert:
        that: node_ids | select('match', '[0-9]+$') | unique | list | length == node_ids | length
        fail_msg: Each host of the group kafka needs a unique numeric node_id.
        quiet: true
      run_once: true
    - name: Check that properties is a mapping
      ansible.builtin.assert:
        that: properties is mapping
        fail_msg: The variable properties is not a mapping, or uses an undefined variable. With --extra-vars, use JSON. For no settings, set it to {}.
        quiet: true
    # Before ansible-core 2.19, hostvars returns a template unchanged if it uses an undefined variable, so its text would become the password.
    - name: Check the variables
      ansible.builtin.assert:
        that: [unresolved | length == 0, nested | length == 0]
        fail_msg: >-
          {{ 'These settings use an undefined variable: ' ~ unresolved | join(', ') ~ '. Define it in the inventory or with --extra-vars.' if unresolved
          else 'These properties are nested: ' ~ nested | join(', ') ~ '. Write each name in full, such as log.retention.hours.' }}
        quiet: true
      vars:
        entries: "{{ dict(properties.items(), home=home, data=data, logs=logs, service_user=service_user, command_config=command_config) | dict2items }}"
        unresolved: "{{ entries | selectattr('value', 'search', '(?s)[{][{].+[}][}]|[{]%.+%[}]') | map(attribute='key') | list }}"
        nested: "{{ entries | selectattr('value', 'mapping') | map(attribute='key') | list }}"
    # An odd number of final backslashes would make the next setting part of the value.
    - name: Check for a final backslash
      ansible.builtin.assert:
        that: continued | length == 0
        fail_msg: "These properties end in a backslash: {{ continued | join(', ') }}. Write a literal backslash twice."
        quiet: true
      vars:
        pattern: '(?<!\\)(\\\\)*\\\n*\Z'
        continued: "{{ properties | dict2items | selectattr('value', 'search', pattern) | map(attribute='key') | list }}"
    # The template always sets log.dirs, which takes precedence over log.dir.
    - name: Check the directories
      ansible.builtin.assert:
        that: ["'log.dir' not in properties or 'log.dirs' in properties", "not home.endswith('/')"]
        fail_msg: "{{ 'Remove the trailing slash from home.' if home.endswith('/') else 'log.dir would have no effect. Set the variable data instead.' }}"
        quiet: true
    # Each node replaces an empty host with its own name. A loopback address is valid only for local clients.
    - name: Collect the advertised listeners
      ansible.builtin.set_fact:
        advertised_endpoints: "{{ endpoints | reject('match', local_only) | unique | list }}"
      vars:
        endpoints: "{{ [properties.get('advertised.listeners')] | flatten | join(',') | regex_findall('[\\w.-]+://[^\\s,$]+:[0-9]+') }}"
        inter_broker: "{{ properties.get('inter.broker.listener.name', properties.get('security.inter.broker.protocol', 'PLAINTEXT')) }}"
        local_only: '(?i)(?!({{ inter_broker }}|CONTROLLER):).*://(localhost:|127[.]|.::1.:)'
    - name: Check that each host advertises its own addresses
      ansible.builtin.assert:
        that: shared | length == 0 or 'advertised.listeners' in host_settings.DROP_PROPERTIES.split(',')
        fail_msg: >-
          Several hosts would advertise {{ shared | join(', ') }}, so clients could not reach each broker. Use the variable ansible_host in
          advertised.listeners. If the shared address is intended, add -e drop_properties=advertised.listeners.
        quiet: true
      vars:
        others: "{{ ansible_play_hosts | reject('eq', inventory_hostname) | map('extract', hostvars, 'advertised_endpoints') | flatten }}"
        shared: "{{ advertised_endpoints | intersect(others) | list }}"
    - name: Find the archive (set it with -e archive=FILE)
      ansible.builtin.stat: { path: "{{ lookup('first_found', [archive]) }}", follow: true, get_mime: false, get_attributes: false }
      register: package
      delegate_to: localhost
      become: false
      vars: { ansible_become: false }
    # The checksum distinguishes builds of the same version.
    - name: Create the installation directory
      ansible.builtin.file:
        path: "{{ home }}-{{ archive | basename | regex_replace('\\.tar\\.gz$', '') }}-{{ package.stat.checksum[:12] }}"
        state: directory
        mode: "0755"
      register: folder
    - name: Check whether the archive is unpacked
      ansible.builtin.stat: { path: "{{ folder.path }}/.unpacked" }
      register: unpacked
    - name: Unpack the archive
      ansible.builtin.unarchive: { src: "{{ archive }}", dest: "{{ folder.path }}", extra_opts: [--strip-components=1, --no-same-owner] }
      when: not unpacked.stat.exists and not ansible_check_mode
    # Every host must pass before any configuration is replaced, because a node reads that file after its next crash or reboot.
    - name: Check the new configuration
      when: not ansible_check_mode
      block:
        - name: Stage the configuration
          ansible.builtin.template: { src: server.properties.j2, dest: "{{ staged_config }}", mode: "0600" }
          diff: false
          changed_when: false
        - name: Check the host, the settings and the data directories
          ansible.builtin.command: "bash {{ release_scripts | quote }}/check.sh {{ folder.path | quote }} {{ staged_config }}"
          environment: "{{ host_settings }}"
          register: storage
          changed_when: false
        - name: Check that the hosts belong to one cluster
          ansible.builtin.assert:
            that: cluster_ids | length <= 1
            fail_msg: "The hosts have the data of different clusters: {{ cluster_ids | join(', ') }}."
            quiet: true
          run_once: true
        # Empty voters can outvote those with data, and an unmounted disk looks empty.
        - name: Allow formatting only for a new cluster or one replaced disk
          ansible.builtin.assert:
            that: >-
              (replace_disk | default('') == inventory_hostname if cluster_ids
              else storage_states == ['new'] * groups['kafka'] | length)
            fail_msg: >-
              {{ data }} is not formatted, but the cluster has run before or other hosts are excluded by --limit. If the disk is not mounted, mount it.
              If it is new, check that the other nodes run, then run the playbook on all hosts with -e replace_disk={{ inventory_hostname }}.
              If several hosts are unformatted, add them one at a time, and exclude the other unformatted hosts with --limit.
              To create an empty cluster instead, delete /var/lib/barnabas-service.started on all hosts.
            quiet: true
          when: storage.stdout is not match('formatted ')
    - name: Report whether the configuration would change
      ansible.builtin.template: { src: server.properties.j2, dest: /etc/barnabas.properties, mode: "0640" }
      # The file can contain passwords.
      diff: false
      when: ansible_check_mode
    - name: End a dry run
      ansible.builtin.meta: end_play
      when: ansible_check_mode
    # If the node is running, a changed configuration stays staged until its restart.
    - name: Set up the service user, the systemd unit, the file limits and the PATH
      ansible.builtin.command: bash {{ release_scripts | quote }}/setup.sh {{ folder.path | quote }} {{ staged_config }}
      environment: "{{ host_settings }}"
      register: host_setup
      changed_when: "'changed:' in host_setup.stdout"
    - name: Report a release change or an incomplete check
      ansible.builtin.debug: { msg: "{{ notices }}" }
      vars:
        notices: "{{ host_setup.stdout_lines | select('match', 'changed: release') | list + storage.stderr_lines | select('match', 'not done:') | list }}"
      when: notices | length > 0
    - name: Generate an ID for a new cluster
      ansible.builtin.command: "{{ home | quote }}/bin/kafka-storage.sh random-uuid"
      register: random
      run_once: true
      changed_when: false
      when: not cluster_ids
    - name: Format empty directories
      ansible.builtin.command: >-
        {{ home | quote }}/bin/kafka-storage.sh format --ignore-formatted --config /etc/barnabas.properties
        --cluster-id={{ cluster_ids[0] if cluster_ids else random.stdout }}
      when: storage.stdout is not match('formatted ')
    # Before the rolling restart, which needs every replica.
    - name: Start stopped nodes
      ansible.builtin.command: "{{ service }} start"
      register: start
      changed_when: "'started' in start.stdout"
    # The host records what its node was started with, so a run that was interrupted continues with the remaining nodes.
    - name: Wait until the node serves requests, and check whether it needs a restart
      ansible.builtin.shell: "{{ service }} wait && if [ -e {{ staged_config }} ]; then echo staged; else {{ service }} state; fi"
      register: node_state
      changed_when: false
    - name: Make a node with a replaced disk a voter again
      ansible.builtin.command: "{{ service }} rejoin"
      register: rejoin
      changed_when: rejoin.stdout != ''
      when: replace_disk | default('') == inventory_hostname

- name: Restart changed nodes
  hosts: kafka
  strategy: linear
  gather_facts: false
  become: true
  serial: 1
  any_errors_fatal: true
  vars: *settings
  tasks:
    - name: Restart the node when no partition is under-replicated, and wait until it has caught up
      ansible.builtin.shell: "{{ service }} restart {{ staged_config if node_state.stdout == 'staged' else '' }} && rm -f {{ staged_config }}"
      when: not ansible_check_mode and node_state.stdout in ['outdated', 'staged']

- name: Finish
  hosts: kafka
  strategy: linear
  gather_facts: false
  vars: *settings
  tasks:
    - name: Check that the cluster uses the configured min.insync.replicas and has no offline partitions
      ansible.builtin.shell: "{{ service }} check-min-isr && {{ service }} check-offline"
      register: health
      become: true
      changed_when: false
      run_once: true
    - name: Install Python's confluent_kafka on the control host
      ansible.builtin.command: "bash {{ playbook_dir | quote }}/install_python_client.sh"
      register: python_setup
      changed_when: "'changed:' in python_setup.stdout"
      delegate_to: localhost
      become: false
      vars: { ansible_become: false }
      run_once: true
      when: python_client | bool
    - name: Install the command-line tools on the control host
      ansible.builtin.command: "bash {{ playbook_dir | quote }}/install_tools.sh {{ package.stat.path | quote }} {{ package.stat.checksum }}"
      register: tools_setup
      changed_when: "'changed:' in tools_setup.stdout"
      delegate_to: localhost
      become: false
      vars: { ansible_become: false }
      run_once: true
      when: control_tools | bool
    - name: Report what was not done
      ansible.builtin.debug: { msg: "{{ not_done }}" }
      vars:
        cluster_lines: >-
          {{ python_setup.stdout_lines | default([]) + tools_setup.stdout_lines | default([]) + health.stdout_lines | default([])
          if inventory_hostname == ansible_play_hosts[0] else [] }}
        not_done: "{{ (host_setup.stdout_lines + cluster_lines) | select('match', 'not done:') | list }}"
      when: not ansible_check_mode and not_done | length > 0
