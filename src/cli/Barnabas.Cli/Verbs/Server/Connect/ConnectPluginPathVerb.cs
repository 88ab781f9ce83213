using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Server;
using Barnabas.WorkerHost;

namespace Barnabas.Cli.Verbs.Server.Connect;

/// <summary>connect-plugin-path: lists the plugins in plugin directories (KIP-898).</summary>
internal sealed class ConnectPluginPathVerb : Verb
{
    // Kafka's exit code for an invalid location or file.
    private const int InvalidInput = 2;
    private const string NoAlias = "N/A";

    private readonly ArgumentParser _parser = new("connect-plugin-path", "Manage plugins on the Connect plugin.path");

    public override Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        var list = _parser.Command("list", "List the plugins in the given locations.");
        var sync = _parser.Command("sync-manifests", "Check the locations and change nothing: Barnabas plugins need no manifests.");
        var providers = new[] { list, sync }.ToDictionary(command => command, AddProviders);
        list.WithJson();
        sync.Flag("--dry-run", "Accepted for compatibility. Nothing is written in any case.");
        sync.Flag("--keep-not-found", "Accepted for compatibility. Nothing is removed in any case.");
        var call = _parser.Parse(arguments);
        var locations = ReadLocations(call, providers[call.Command!]);
        if (call.Command == sync)
        {
            context.Out.WriteLine("No changes required.");
            context.Out.WriteLine(
                "Barnabas finds plugins in assembly metadata and uses no ServiceLoader manifests. It does not load or modify JAR files; "
                    + "to prepare those for a Java worker, run Apache Kafka's tool."
            );
            return Task.FromResult(0);
        }

        if (PluginScanner.DirectoriesWithAssemblies(locations) is { Count: > 0 } directories)
        {
            ManagedRuntime.ExecIfNeeded(directories);
            PluginFailures.Contain(ToolEnvironment.Loggers(context).CreateLogger("Barnabas.Connect"));
        }

        List<PluginRow> rows = [.. locations.SelectMany(location => PluginScanner.Scan(location, context.Error))];
        if (call.IsJsonRequested)
            List(context.Listing = new JsonListing(), rows);
        else
            Print(context.Out, rows);
        return Task.FromResult(0);
    }

    private static Providers AddProviders(ArgumentParser command) =>
        new(
            command.Repeated("--plugin-location", "A single plugin location (assembly, JAR file or directory)"),
            command.Repeated("--plugin-path", "A comma-delimited list of locations containing plugins"),
            command.Repeated("--worker-config", "A Connect worker configuration file")
        );

    private List<string> ReadLocations(ArgumentSet call, Providers providers)
    {
        if (!call.Has(providers.Location) && !call.Has(providers.Path) && !call.Has(providers.WorkerConfig))
            throw _parser.Error("Must specify at least one --plugin-location, --plugin-path, or --worker-config");
        var paths = call.ValuesOf(providers.Path).Concat(call.ValuesOf(providers.WorkerConfig).Select(ReadPluginPath));
        var locations = new List<string>();
        foreach (var directory in paths.SelectMany(path => path.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)))
        {
            if (Directory.Exists(directory))
                locations.AddRange(Directory.GetFileSystemEntries(Path.GetFullPath(directory)).Order(StringComparer.Ordinal));
            else if (File.Exists(directory) && PluginScanner.IsJar(directory))
                locations.Add(Path.GetFullPath(directory));
            else
                throw new VerbException($"Unable to parse plugin path {directory}: it is not a directory", InvalidInput);
        }

        foreach (var location in call.ValuesOf(providers.Location))
            locations.Add(Path.Exists(location) ? location : throw new VerbException($"Specified location {location} does not exist", InvalidInput));
        return [.. locations.DistinctBy(location => Path.TrimEndingDirectorySeparator(Path.GetFullPath(location)))];
    }

    private static string ReadPluginPath(string workerConfig) =>
        File.Exists(workerConfig)
            ? ConfigFile.Load(workerConfig).GetValueOrDefault("plugin.path", "")
            : throw new VerbException($"Unable to read worker config at {workerConfig}", InvalidInput);

    private static void List(JsonListing listing, List<PluginRow> rows)
    {
        foreach (var row in rows)
        {
            listing.Add(json =>
            {
                json.WriteString("pluginName", row.ClassName);
                json.WriteString("pluginVersion", row.Version);
                json.WriteString("pluginType", row.Type);
                json.WriteBoolean("isLoadable", row.IsLoadable);
                json.WriteString("pluginLocation", row.Location);
            });
        }
    }

    private static void Print(TextWriter output, List<PluginRow> rows)
    {
        output.WriteLine("pluginName\tfirstAlias\tsecondAlias\tpluginVersion\tpluginType\tisLoadable\thasManifest\tpluginLocation");
        foreach (var row in rows)
        {
            var (first, second) = (row.Aliases.ElementAtOrDefault(0) ?? NoAlias, row.Aliases.ElementAtOrDefault(1) ?? NoAlias);
            // An assembly's metadata is its manifest, and Java plugins are found only through theirs.
            output.WriteLine(string.Join('\t', row.ClassName, first, second, row.Version, row.Type, row.IsLoadable ? "true" : "false", "true", row.Location));
        }

        var loadable = rows.Count(row => row.IsLoadable);
        output.WriteLine();
        output.WriteLine($"Total plugins:      \t{rows.Count}");
        output.WriteLine($"Loadable plugins:   \t{loadable}");
        output.WriteLine($"Compatible plugins: \t{loadable}");
    }

    private sealed record Providers(Argument Location, Argument Path, Argument WorkerConfig);
}
