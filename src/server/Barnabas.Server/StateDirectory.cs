using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;
using Barnabas.Configuration.Validation;
using Barnabas.Server.Installing;
using Barnabas.Storage;
using Barnabas.Storage.Disks;
using Barnabas.Transport.Reach;

namespace Barnabas.Server;

/// <summary>The user's permanent, private directory, which the shipped files name as <c>${barnabas.state.dir}</c>. Immutable.</summary>
/// <param name="Root">The directory, or null if the user has no home directory.</param>
/// <param name="OldRoot">The directory in which Apache Kafka's files, and those of version 0.3.0, have the same entries.</param>
internal sealed record StateDirectory(string? Root, string OldRoot)
{
    public const string Variable = "${barnabas.state.dir}";

    private const string Temporary = "/tmp";
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    private static readonly string[] Keys = ["log.dirs", "log.dir", "metadata.log.dir", "dataDir", "offset.storage.file.filename"];

    /// <summary>In the image, Compose files mount their volumes at Kafka's paths, and nothing empties <c>/tmp</c>.</summary>
    public static StateDirectory OfImage { get; } = new(Temporary, Temporary);

    public static StateDirectory OfProcess => LocalNetwork.OfProcess.IsImage ? OfImage : new(FindRoot(), Temporary);

    /// <summary>Whether a full path is inside the directory.</summary>
    public bool Contains(string path) => Root is not null && IsBelow(Root, path);

    /// <summary>
    /// Returns the directories in which a node records that it was formatted. The default log directory changes with the installation or the working
    /// directory, so this directory gets a copy if the data outlives them. Data that is temporary, or in this directory, is on no disk of its own.
    /// </summary>
    public string[] FindRecordDirectories(BrokerConfig config, string logDirectory, string home)
    {
        var (data, logs) = (Path.GetFullPath(config.MetadataLogDir), Path.GetFullPath(logDirectory));
        var parent = Array.Find([Path.GetFullPath(home), Environment.CurrentDirectory], directory => Path.Combine(directory, "logs") == logs);
        var needsCopy = parent is not null && !IsBelow(parent, data) && !Contains(data) && TemporaryDirectories.Describe(config) is null;
        return needsCopy && Root is not null && Root != OldRoot ? [logs, Root] : [logs];
    }

    /// <summary>Like <see cref="Expand"/>, for a node's file. A node without log directories also uses this directory.</summary>
    public Dictionary<string, string> ExpandNode(IReadOnlyDictionary<string, string> properties) =>
        Expand(
            properties.ContainsKey("log.dirs") || properties.ContainsKey("log.dir")
                ? properties
                : new Dictionary<string, string>(properties) { ["log.dirs"] = Variable + "/kafka-logs" }
        );

    /// <summary>Returns the properties with the variable replaced in their data paths. Creates the directory if a path uses it.</summary>
    /// <exception cref="HostException">The directory cannot be used, or the user's data is still at the old path.</exception>
    public Dictionary<string, string> Expand(IReadOnlyDictionary<string, string> properties)
    {
        var expanded = new Dictionary<string, string>(properties, StringComparer.Ordinal);
        foreach (var key in Keys.Where(key => properties.GetValueOrDefault(key, "").Contains(Variable, StringComparison.Ordinal)))
        {
            var paths = ConfigValue.SplitList(properties[key]);
            expanded[key] = string.Join(
                ',',
                paths.Select(path => path.StartsWith(Variable, StringComparison.Ordinal) ? Place(key, path[Variable.Length..]) : path)
            );
        }
        return expanded;
    }

    // As the XDG Base Directory Specification requires, a relative path is ignored.
    private static string? FindRoot()
    {
        if (Environment.GetEnvironmentVariable("XDG_STATE_HOME") is { } configured && Path.IsPathFullyQualified(configured))
            return Path.GetFullPath(Path.Combine(configured, "barnabas"));
        var (folder, below) = OperatingSystem.IsWindows()
            ? (Environment.SpecialFolder.LocalApplicationData, "Barnabas/state")
            : (Environment.SpecialFolder.UserProfile, ".local/state/barnabas");
        var home = Environment.GetFolderPath(folder, Environment.SpecialFolderOption.DoNotVerify);
        return Path.IsPathFullyQualified(home) ? Path.GetFullPath(Path.Combine(home, below)) : null;
    }

    private static bool IsBelow(string directory, string path) => path.StartsWith(directory + Path.DirectorySeparatorChar, StringComparison.Ordinal);

    private static bool HasData(string path) =>
        Directory.Exists(path) ? Directory.EnumerateFileSystemEntries(path).Any() : new FileInfo(path) is { Exists: true, Length: > 0 };

    private static string Quote(string path) => ShellText.Quote(path, OperatingSystem.IsWindows());

    private string Place(string key, string relative)
    {
        if (Root == OldRoot)
            return Root + relative;
        var advice = $"Set XDG_STATE_HOME, or set {key} to another path.";
        if (Root is null || Root.Contains(',', StringComparison.Ordinal))
            throw new HostException($"{key} uses the state directory, which needs a home directory without a comma in its path. {advice}");
        var (path, old) = (Path.GetFullPath(Root + relative), Path.GetFullPath(OldRoot + relative));
        try
        {
            new PhysicalDisk().CreateDurableDirectory(Root);
            if (!OperatingSystem.IsWindows() && (File.GetUnixFileMode(Root) & ~OwnerOnly) != 0)
                File.SetUnixFileMode(Root, OwnerOnly);

            // Another user can put anything into a shared directory.
            if (relative.Trim('/').Length == 0 || HasData(path) || !HostState.IsOwnedByThisUser(old) || !HasData(old))
                return path;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new HostException($"Cannot use {path}: {error.Message.TrimEnd('.')}. {advice}", error);
        }

        // A directory would be moved into an existing target instead of replacing it.
        var command = $"{(Directory.Exists(path) ? $"rmdir {Quote(path)} && " : "")}{(OperatingSystem.IsWindows() ? "move" : "mv")} {Quote(old)} {Quote(path)}";
        throw new HostException(
            $"{key} is {path}, which is empty, but the previous default {old} has data. To start without that data, delete it. "
                + $"To keep it, stop any process that uses it, and run: {command}"
        );
    }
}
