using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Cli.Verbs.Admin.Replication;
using Barnabas.Protocol;

namespace Barnabas.Cli.Verbs.Admin.Offsets;

/// <summary>kafka-delete-records: deletes records up to given offsets.</summary>
internal sealed class DeleteRecordsVerb : Verb
{
    public override async Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        var parser = new ArgumentParser("Deletes the records of partitions up to given offsets.");
        var server = parser.Value("--bootstrap-server", "REQUIRED: The servers to connect to.", metavar: "HOST:PORT");
        var file = parser.Value(
            "--offset-json-file",
            "REQUIRED: A file with {\"partitions\":[{\"topic\":\"foo\",\"partition\":1,\"offset\":1}],\"version\":1}; offset -1 means up to "
                + "the high watermark.",
            metavar: "FILE"
        );
        var config = parser.Value("--command-config", "Properties of the admin client.", metavar: "FILE");
        var options = parser.ParseOrHelp(arguments);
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
