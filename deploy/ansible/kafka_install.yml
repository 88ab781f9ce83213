# Installs Barnabas on the hosts of the group kafka and starts them as one cluster: ansible-playbook -i hosts kafka_install.yml
# If the archive or the settings have changed, the playbook does a rolling restart and waits for replicas to catch up before each node.
# The scripts in host/ do the work on each host; install_kafka.sh uses them too.
- name: Install
  hosts: kafka
  gather_facts: false
  become: true
  any_errors_fatal: true
  vars: &settings
    # Defaults to the newest archive of a checkout, or to the archive next to an unpacked release.
    archive: "{{ query('fileglob', source_root + '/artifacts/barnabas-*-linux-x64.tar.gz') | sort | last | default(source_root + '.tar.gz') }}"
    home: /opt/barnabas
    data: /var/lib/barnabas
    logs: /var/log/barnabas
    service_user: barnabas
    open_files: 1048576
    client_port: 9092
    controller_port: 9093
    start_timeout: 900   # timeout per node for startup and for replicas to catch up, in seconds
    properties: {}   # additional server.properties settings, such as {num.partitions: 3}
    command_config: ""   # a client properties file on the hosts, if the listener on client_port is secured
    python_client: true   # install confluent_kafka on the control host

    source_root: "{{ playbook_dir | dirname | dirname }}"
    scripts: /usr/local/lib/barnabas-service
    service: "{{ scripts }}/barnabas-service"
    cluster_ids: "{{ ansible_play_hosts | map('extract', hostvars, ['known', 'stdout']) | select | unique | list }}"
  tasks:
    - name: Find the archive (set it with -e archive=FILE)
      ansible.builtin.stat: { path: "{{ lookup('first_found', [archive]) }}", follow: true, get_mime: false, get_attributes: false }
      register: package
      delegate_to: localhost
      become: false
      vars: { ansible_become: false }
      run_once: true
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
      when: not unpacked.stat.exists
    - name: Copy the service scripts
      ansible.builtin.copy: { src: host/, dest: "{{ scripts }}/", mode: "0755", directory_mode: "0755" }
    - name: Write the configuration
      ansible.builtin.template: { src: server.properties.j2, dest: /etc/barnabas.properties, mode: "0640" }
    - name: Set up the service user, the systemd unit, the file limits and the PATH
      ansible.builtin.command: "{{ scripts }}/setup.sh {{ folder.path | quote }}"
      environment:
        INSTALLER: ansible
        INSTALL_DIR: "{{ home }}"
        SERVER_LOGS: "{{ logs }}"
        SERVICE_USER: "{{ service_user }}"
        OPEN_FILES: "{{ open_files }}"
        START_TIMEOUT: "{{ start_timeout }}"
        ADDRESS: "{{ ansible_host }}:{{ client_port }}"
        COMMAND_CONFIG: "{{ command_config }}"
      register: host_setup
      changed_when: "'changed:' in host_setup.stdout"
    - name: Read the existing cluster ID
      ansible.builtin.command: "{{ service }} cluster-id"
      register: known
      changed_when: false
    # Empty voters can outvote those with data, and an unmounted disk looks empty.
    - name: Allow formatting only for a new cluster or one replaced disk
      ansible.builtin.assert:
        that: (replace_disk | default('') == inventory_hostname if cluster_ids else ansible_play_hosts | length == groups['kafka'] | length)
        fail_msg: >-
          {{ data }} is not formatted, but other hosts have data or are excluded by --limit. If the disk is not mounted, mount it.
          If it is new, check that the other nodes run, then run the playbook on all hosts with -e replace_disk={{ inventory_hostname }}.
        quiet: true
      when: known.stdout == ''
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
      when: known.stdout == ''
    # Before the rolling restart, which needs every replica.
    - name: Start stopped nodes
      ansible.builtin.command: "{{ service }} start"
      register: start
      changed_when: "'started' in start.stdout"
    # The host records what its node was started with, so a run that was interrupted continues with the remaining nodes.
    - name: Wait until the node serves requests, and check whether it needs a restart
      ansible.builtin.shell: "{{ service }} wait && {{ service }} state"
      register: node_state
      changed_when: false

- name: Restart changed nodes
  hosts: kafka
  gather_facts: false
  become: true
  serial: 1
  any_errors_fatal: true
  vars: *settings
  tasks:
    - name: Restart the node when no partition is under-replicated, and wait until it has caught up
      ansible.builtin.command: "{{ service }} restart"
      when: node_state.stdout == 'outdated'

- name: Finish
  hosts: kafka
  gather_facts: false
  vars: *settings
  tasks:
    - name: Install Python's confluent_kafka on the control host
      ansible.builtin.command: "bash {{ playbook_dir | quote }}/install_python_client.sh"
      register: python_setup
      changed_when: "'changed:' in python_setup.stdout"
      delegate_to: localhost
      become: false
      vars: { ansible_become: false }
      run_once: true
      when: python_client | bool
    - name: Report what was not done
      ansible.builtin.debug: { msg: "{{ not_done }}" }
      vars:
        control_host_lines: "{{ python_setup.stdout_lines | default([]) if inventory_hostname == ansible_play_hosts[0] else [] }}"
        not_done: "{{ (host_setup.stdout_lines + control_host_lines) | select('match', 'not done:') | list }}"
      when: not_done | length > 0
