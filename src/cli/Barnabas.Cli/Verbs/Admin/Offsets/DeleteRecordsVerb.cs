using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Options;
using Barnabas.Cli.Verbs.Admin.Replication;
using Barnabas.Protocol;

namespace Barnabas.Cli.Verbs.Admin.Offsets;

/// <summary>kafka-delete-records: deletes records up to given offsets.</summary>
internal sealed class DeleteRecordsVerb : Verb
{
    public override async Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        var parser = new OptionParser("Deletes the records of partitions up to given offsets.");
        var server = parser.Value("bootstrap-server", "String: server(s) to use for bootstrapping", "REQUIRED: The servers to connect to.");
        var file = parser.Value(
            "offset-json-file",
            "String: Offset json file path",
            "REQUIRED: A file with {\"partitions\":[{\"topic\":\"foo\",\"partition\":1,\"offset\":1}],\"version\":1}; offset -1 means up to the high watermark."
        );
        var config = parser.Value("command-config", "String: command config property file path", "Properties of the admin client.");
        if (parser.ParseOrPrint(context, arguments) is not { } options)
            return 0;
        options.Require(server, file);
        var offsets = Read(options.Required(file));
        await using var admin = ToolClients.Admin(context, options, server, config);
        await TopicPartitions.RequireAsync(admin, offsets.Keys, timeout: null, context.Stop);
        context.Out.WriteLine("Executing records delete operation");
        var outcomes = await admin.DeleteRecordsAsync(offsets, cancellationToken: context.Stop);
        context.Out.WriteLine("Records delete operation completed:");
        foreach (var (partition, outcome) in outcomes.OrderBy(pair => pair.Key.Topic, StringComparer.Ordinal).ThenBy(pair => pair.Key.Partition))
            context.Out.WriteLine(
                outcome.Error is { } error
                    ? $"partition: {partition}\terror: {JavaErrors.Describe(error)}"
                    : $"partition: {partition}\tlow_watermark: {outcome.Value}"
            );
        return 0;
    }

    private static Dictionary<TopicPartition, long> Read(string path)
    {
        var file = JsonFile.Read(path);
        file.RequireVersion1();
        var offsets = new Dictionary<TopicPartition, long>();
        foreach (var entry in file["partitions"].Items)
        {
            var partition = PartitionFile.PartitionOf(entry);
            if (!offsets.TryAdd(partition, entry["offset"].Long))
                throw new VerbException($"Offset json file contains duplicate topic partitions: {partition}");
        }

        return offsets;
    }
}
