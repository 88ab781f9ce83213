namespace Barnabas.Server.Installing;

/// <summary>What an installer has recorded on a host, and the options of its run.</summary>
internal sealed record InstallerState
{
    public required string Home { get; init; }

    public required string Logs { get; init; }

    /// <summary>The active configuration, or null.</summary>
    public NodeSettings? Installed { get; init; }

    /// <summary>Whether an installer has accepted <see cref="Installed"/>. A rejected run of install_kafka.sh also leaves the file.</summary>
    public bool IsManaged { get; init; }

    /// <summary>The configurations that an uninstallation or the Debian package has left, and whether each is newer than the one to check.</summary>
    public IReadOnlyList<(NodeSettings Settings, bool IsNewer)> Leftovers { get; init; } = [];

    /// <summary>The directories at the node's last start, or null. The configuration may have been edited since.</summary>
    public NodeSettings? Recorded { get; init; }

    public bool HasStarted { get; init; }

    /// <summary>The cluster ID at the node's last start, "unconfirmed", or null.</summary>
    public string? StartedCluster { get; init; }

    /// <summary>The configuration files with which a node is running.</summary>
    public IReadOnlyCollection<string> Running { get; init; } = [];

    public string Address { get; init; } = "";

    public bool AdoptsData { get; init; }

    public bool HasProperties { get; init; }

    public IReadOnlyCollection<string> Dropped { get; init; } = [];
}

/// <summary>Selects the rules that apply before an installer replaces a node's configuration or restarts it. Changes nothing.</summary>
/// <param name="host">The disks and the network.</param>
/// <param name="state">The installation.</param>
/// <param name="node">The configuration to check.</param>
/// <param name="validate">Runs the node's startup validation with these overrides, and throws if it fails.</param>
internal sealed class InstallationCheck(IHostState host, InstallerState state, NodeSettings node, Action<string[]> validate)
{
    private readonly DirectoryRules _directories = new(host, node);
    private readonly ChangeRules _changes = new(host, node, state.Dropped);

    // The playbook stages a file. The user of install_kafka.sh edits the active one, so an omission is deliberate.
    private bool IsStaged => node.Path != state.Installed?.Path;

    private bool IsRunning => state.Installed is { } installed && state.Running.Contains(installed.Path);

    /// <exception cref="HostException">The first violation.</exception>
    public static void Require(params IEnumerable<string>[] rules)
    {
        if (rules.SelectMany(violations => violations).FirstOrDefault() is { } violation)
            throw new HostException(violation);
    }

    /// <returns>The state of the metadata directory: "formatted CLUSTER_ID", "emptied" if the node has run before, or "new".</returns>
    /// <exception cref="HostException">The change is unsafe.</exception>
    public string CheckInstallation()
    {
        Require(_directories.CheckPaths(state.Logs, state.Home), _directories.CheckNested(state.Logs), _directories.CheckMounts());
        Require(_changes.CheckStores(), _changes.CheckAddress(state.Address));
        var id = _directories.ReadClusterId();
        var replaced = IsStaged ? state.Installed : null;
        var leftovers = state.IsManaged ? [] : state.Leftovers;
        Require(id is null ? [] : _directories.CheckNodeId(), replaced is null ? [] : Compare(replaced, id), _directories.CheckChanges(state.Recorded));
        foreach (var (earlier, isNewer) in leftovers)
        {
            Require(new DirectoryRules(host, earlier).CheckMounts(), Compare(earlier, id));
            if (!IsStaged && isNewer)
                throw new HostException($"{earlier.Path} has changed since {node.Path} was written. Delete {node.Path} to copy the current settings.");
        }

        Require(id is null ? _directories.CheckEmpty(state.Logs) : _directories.CheckAdded(state.Logs));
        // The installer formats later. Until then, the node would reject the metadata directory, especially next to formatted ones.
        validate(id is null ? ["barnabas.format.empty.directories=true", $"log.dirs={node.Directories[0]}", "cordoned.log.dirs="] : []);
        if (IsStaged && (id is not null || state.HasStarted))
            Require(leftovers.Select(one => one.Settings).Prepend(replaced).OfType<NodeSettings>().SelectMany(_changes.CheckProtected));
        Require(replaced is null || state.HasProperties ? [] : _changes.CheckOmitted(replaced), IsStaged ? _changes.CheckReplicationAccess(replaced) : []);
        if (id is null)
            return state.HasStarted ? "emptied" : "new";
        CheckOwnership(id);
        return $"formatted {id}";
    }

    /// <summary>A rollback cannot repair a JAAS file, a key store or a change of data directories, so these are validated before the node stops.</summary>
    /// <exception cref="HostException">The restart is unsafe.</exception>
    public void CheckRestart()
    {
        Require(_directories.CheckChanges(state.Recorded));
        if (!IsRunning && !IsStaged)
            return;
        if (_directories.ReadClusterId() is null)
            throw new HostException(
                $"The metadata directory {string.Concat(node.Directories.Take(1))} is not formatted. Mount its disk, or see docs/recovery.md."
            );
        Require(_directories.CheckNested(state.Logs), _directories.CheckAdded(state.Logs), _directories.CheckNodeId());
        validate([]);
    }

    private IEnumerable<string> Compare(NodeSettings previous, string? id) =>
        _directories
            .CheckChanges(previous)
            .Concat(state.Running.Contains(previous.Path) ? _changes.CheckListeners(previous) : [])
            .Concat(id is null ? [] : _changes.CheckVoters(previous));

    // No file proves which settings foreign data last ran with: a purge and a reinstallation leave old data next to the package's defaults.
    private void CheckOwnership(string id)
    {
        var isOwn =
            state.Installed is { } installed && id == (state.StartedCluster ?? (state.IsManaged ? new DirectoryRules(host, installed).ReadClusterId() : null));
        Require(isOwn && IsRunning ? [] : _directories.CheckUnused());
        if (isOwn || state.AdoptsData)
            return;
        throw new HostException(
            $"{node.Directories[0]} has the data of an earlier installation, which needs its retention and security settings. "
                + "The defaults delete records after seven days and turn off the ACLs. "
                + (
                    IsStaged
                        ? "Put them in the variable properties, then run the playbook with -e adopt_data=true."
                        : $"Check them in {node.Path}, then run the script again with --adopt-data."
                )
        );
    }
}
