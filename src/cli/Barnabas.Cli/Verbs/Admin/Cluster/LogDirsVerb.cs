using System.Globalization;
using System.Text.Json;
using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Client.Admin;
using Barnabas.Operations;
using Barnabas.Protocol;
using Barnabas.Server;

namespace Barnabas.Cli.Verbs.Admin.Cluster;

/// <summary>kafka-log-dirs: prints the brokers' log directory usage as JSON.</summary>
internal sealed class LogDirsVerb : Verb
{
    public override async Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        var parser = new ArgumentParser("Shows log directory usage on the brokers.");
        var server = parser.Value("--bootstrap-server", "The servers to connect to.", metavar: "HOST:PORT");
        var config = parser.Value("--command-config", "Properties of the admin client.", metavar: "FILE");
        var describe = parser.Flag("--describe", "Show the log directories.");
        var topics = parser.Value("--topic-list", "Comma-separated list of topics. Defaults to all topics.", defaultValue: "", metavar: "LIST");
        var brokers = parser.Value("--broker-list", "Comma-separated list of broker ids. Defaults to all brokers.", metavar: "LIST");
        var bare = parser.Flag("--json", "Print only the JSON. Not available in Apache Kafka.");
        var options = parser.ParseOrHelp(arguments);
        options.Require(server, describe);
        await using var admin = ToolClients.Admin(context, options, server, config);
        var existing = await admin.LiveBrokersAsync(context.Stop);
        var requestedBrokers =
            options.HasArgument(brokers) && options.Required(brokers).Length > 0
                ? options
                    .Required(brokers)
                    .Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
                    .Select(ParseId)
                    .Distinct()
                    .ToList()
                : existing.Order().ToList();
        var missing = requestedBrokers.Where(id => !existing.Contains(id)).ToList();
        if (missing.Count > 0)
            throw new VerbException(
                $"ERROR: The given brokers do not exist from --broker-list: {string.Join(',', missing)}. Current existent brokers: "
                    + $"{string.Join(',', existing.Order())}"
            );
        if (!options.Has(bare))
            context.Out.WriteLine("Querying brokers for log directories information");
        await context.Out.FlushAsync();
        var directories = await admin.DescribeLogDirsAsync(requestedBrokers, cancellationToken: context.Stop);
        if (!options.Has(bare))
            context.Out.WriteLine($"Received log directory information from brokers {string.Join(',', requestedBrokers)}");
        var requestedTopics = options.Required(topics).Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries).ToHashSet();
        context.Out.WriteLine(JsonText.Of(json => Write(json, directories, requestedTopics)));
        return 0;
    }

    private static int ParseId(string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var id)
            ? id
            : throw new VerbException($"Invalid broker id '{text}' in --broker-list");

    private static void Write(Utf8JsonWriter json, IReadOnlyDictionary<int, Outcome<IReadOnlyDictionary<string, LogDirectory>>> brokers, HashSet<string> topics)
    {
        json.WriteStartObject();
        json.WriteStartArray("brokers");
        foreach (var (broker, outcome) in brokers.OrderBy(pair => pair.Key))
        {
            json.WriteStartObject();
            json.WriteNumber("broker", broker);
            json.WriteStartArray("logDirs");
            foreach (var (path, directory) in outcome.Value)
                WriteDirectory(json, path, directory, topics);
            json.WriteEndArray();
            json.WriteEndObject();
        }

        json.WriteEndArray();
        json.WriteNumber("version", 1);
        json.WriteEndObject();
    }

    private static void WriteDirectory(Utf8JsonWriter json, string path, LogDirectory directory, HashSet<string> topics)
    {
        json.WriteStartObject();
        json.WriteStartArray("partitions");
        foreach (
            var (partition, replica) in directory
                .Replicas.Where(pair => topics.Count == 0 || topics.Contains(pair.Key.Topic))
                .OrderBy(pair => pair.Key.Topic, StringComparer.Ordinal)
                .ThenBy(pair => pair.Key.Partition)
        )
        {
            json.WriteStartObject();
            json.WriteString("partition", partition.ToString());
            json.WriteNumber("size", replica.SizeInBytes);
            json.WriteNumber("offsetLag", replica.OffsetLag);
            json.WriteBoolean("isFuture", replica.IsFuture);
            json.WriteEndObject();
        }

        json.WriteEndArray();
        json.WriteString("error", directory.Error is null ? null : JavaErrors.Describe(directory.Error));
        json.WriteString("logDir", path);
        json.WriteEndObject();
    }
}
