using System.IO.Compression;
using Barnabas.Connect.Plugins;

namespace Barnabas.WorkerHost;

/// <summary>Finds the plugins in a location: it loads assemblies as a worker does, and reads the ServiceLoader manifests of JAR files.</summary>
internal static class PluginScanner
{
    private const string NoVersion = "undefined";
    private const int MaxManifestBytes = 1024 * 1024;

    private static readonly (string Service, string Type)[] JavaServices =
    [
        ("connect.source.SourceConnector", "source"),
        ("connect.sink.SinkConnector", "sink"),
        ("connect.storage.Converter", "converter"),
        ("connect.storage.HeaderConverter", "header_converter"),
        ("connect.transforms.Transformation", "transformation"),
        ("connect.transforms.predicates.Predicate", "predicate"),
        ("common.config.provider.ConfigProvider", "configprovider"),
        ("connect.rest.ConnectRestExtension", "rest_extension"),
        ("connect.connector.policy.ConnectorClientConfigOverridePolicy", "connector_client_config_override_policy"),
    ];

    public static bool IsJar(string file) => file.EndsWith(".jar", StringComparison.OrdinalIgnoreCase);

    public static List<string> DirectoriesWithAssemblies(IEnumerable<string> locations) =>
        [.. locations.SelectMany(AssembliesIn).Select(file => Path.GetDirectoryName(file)!).Distinct()];

    /// <param name="location">A file or directory.</param>
    /// <param name="warnings">Receives the reasons why plugins cannot be loaded.</param>
    public static List<PluginRow> Scan(string location, TextWriter warnings)
    {
        var rows = AssembliesIn(location).SelectMany(file => LoadAssembly(file, location, warnings)).ToList();
        var jars = (Directory.Exists(location) ? Directory.GetFiles(location, "*", SearchOption.AllDirectories) : [location]).Where(IsJar).ToList();
        if (jars.Count == 0)
            return rows;
        warnings.WriteLine($"{location} contains JAR files. Barnabas cannot load Java plugins.");
        foreach (
            var row in jars.Order(StringComparer.Ordinal).SelectMany(jar => ReadManifests(jar, location, warnings)).DistinctBy(row => (row.ClassName, row.Type))
        )
        {
            rows.Add(row);
            if (row.Type is "source" or "sink" && ConnectRunner.Plugins.FindConnector(row.ClassName) is not null)
                warnings.WriteLine($"{row.ClassName} is built in and needs no plugin.");
        }

        return rows;
    }

    private static IEnumerable<string> AssembliesIn(string location) =>
        Directory.Exists(location) ? PluginFolder.FilesIn(location).Order(StringComparer.Ordinal)
        : location.EndsWith(".dll", StringComparison.Ordinal) && PluginFolder.UsesSdk(location) ? [Path.GetFullPath(location)]
        : [];

    private static List<PluginRow> LoadAssembly(string file, string location, TextWriter warnings)
    {
        var found = new PluginSet();
        var rows = new List<PluginRow>();
        try
        {
            PluginFolder.LoadAssembly(found, file);
        }
        catch (Exception error)
        {
            // A plugin's constructor can throw anything. As in a worker, the classes that were found before the failure remain usable.
            warnings.WriteLine($"Failed to load {file}: {(error.InnerException ?? error).Message.ReplaceLineEndings(" ").Trim()}");
            rows.Add(new(Path.GetFileName(file), [], NoVersion, "unknown", IsLoadable: false, location));
        }

        foreach (var connector in found.Connectors)
        {
            string[] aliases = [connector.SimpleName, connector.SimpleName.Replace("Connector", "", StringComparison.Ordinal)];
            var type = connector.IsSource ? "source" : "sink";
            rows.Add(new(connector.ClassName, [.. aliases.Where(alias => alias.Length > 0).Distinct()], connector.Version, type, IsLoadable: true, location));
        }

        Add(found.Converters.Keys, "converter");
        Add(found.HeaderConverters.Keys, "header_converter");
        Add(found.Transformations.Keys, "transformation");
        Add(found.Predicates.Keys, "predicate");
        Add(found.Extensions.Select(extension => extension.GetType().FullName!), "connector_extension");
        return rows;

        void Add(IEnumerable<string> names, string type) =>
            rows.AddRange(names.Select(name => new PluginRow(name, [name[(name.LastIndexOf('.') + 1)..]], NoVersion, type, IsLoadable: true, location)));
    }

    private static List<PluginRow> ReadManifests(string jar, string location, TextWriter warnings)
    {
        var rows = new List<PluginRow>();
        try
        {
            using var archive = ZipFile.OpenRead(jar);
            foreach (var (service, type) in JavaServices)
            {
                if (archive.GetEntry("META-INF/services/org.apache.kafka." + service) is not { Length: <= MaxManifestBytes } manifest)
                    continue;
                using var reader = new StreamReader(manifest.Open());
                while (reader.ReadLine() is { } line)
                    if (line.Split('#')[0].Trim() is { Length: > 0 } name && !name.Any(char.IsControl))
                        rows.Add(new(name, [], NoVersion, type, IsLoadable: false, location));
            }
        }
        catch (InvalidDataException error)
        {
            warnings.WriteLine($"Failed to read {jar}: {error.Message}");
        }

        return rows;
    }
}

internal sealed record PluginRow(string ClassName, IReadOnlyList<string> Aliases, string Version, string Type, bool IsLoadable, string Location);
