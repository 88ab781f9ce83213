using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Client.Admin;
using Barnabas.Configuration;
using Barnabas.Configuration.Topics;
using Barnabas.Protocol;
using Barnabas.Server;

namespace Barnabas.Cli.Verbs.Admin.Topics;

/// <summary>kafka-topics: creates, lists, describes, alters and deletes topics.</summary>
internal sealed class TopicsVerb : Verb
{
    private readonly TopicsOptions _all = new();

    public override async Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        var options = _all.Parser.WithJson(_all.List, _all.Describe).ParseOrHelp(arguments);
        context.Listing = options.IsJsonRequested ? new JsonListing() : null;
        _all.Check(options, context.Out, context.Error);
        await using var admin = ToolClients.Admin(context, options, _all.BootstrapServer, _all.CommandConfig);
        try
        {
            if (options.Has(_all.Create))
                await CreateAsync(context, admin, options);
            else if (options.Has(_all.List))
                await ListAsync(context, admin, options);
            else if (options.Has(_all.Describe))
                await new TopicDescriber(context, admin, _all, options).RunAsync();
            else if (options.Has(_all.Alter))
                await AlterAsync(context, admin, options);
            else
                await DeleteAsync(context, admin, options);
            return 0;
        }
        catch (Exception error) when (error is KafkaException or ConfigException or TimeoutException or HostException)
        {
            context.Out.WriteLine($"Error while executing topic command : {error.Message}");
            context.WriteHintFor(error);
            return 1;
        }
    }

    /// <summary>The topics that match <c>--topic</c>, by name.</summary>
    internal static async Task<List<string>> FindAsync(VerbContext context, AdminClient admin, string? pattern, bool excludeInternal)
    {
        var listings = await admin.ListTopicsAsync(includeInternal: !excludeInternal, cancellationToken: context.Stop);
        var filter = pattern is null ? null : new TopicFilter(pattern);
        return listings
            .Select(listing => listing.Name)
            .Order(StringComparer.Ordinal)
            .Where(name => filter?.Allows(name, excludeInternal) ?? !(excludeInternal && TopicFilter.IsInternal(name)))
            .ToList();
    }

    private async Task CreateAsync(VerbContext context, AdminClient admin, ArgumentSet options)
    {
        var name = options.Required(_all.Topic);
        var configs = ReadConfigs(options.ValuesOf(_all.Config));
        var assignments = ReplicaAssignments.Parse(options.ValueOf(_all.ReplicaAssignment));
        if (name.Contains('.', StringComparison.Ordinal) || name.Contains('_', StringComparison.Ordinal))
            context.Out.WriteLine(
                "WARNING: Due to limitations in metric names, topics with a period ('.') or underscore ('_') could collide. "
                    + "To avoid issues it is best to use either, but not both."
            );
        var replicas = options.Has(_all.ReplicationFactor) ? options.IntOf(_all.ReplicationFactor) : -1;
        if (options.Has(_all.ReplicationFactor) && replicas is > short.MaxValue or < 1)
            throw new VerbException($"The replication factor must be between 1 and {short.MaxValue} inclusive");
        var partitions = options.Has(_all.Partitions) ? options.IntOf(_all.Partitions) : -1;
        if (options.Has(_all.Partitions) && partitions < 1)
            throw new VerbException("The partitions must be greater than 0");
        var topic = new NewTopic
        {
            Name = name,
            PartitionCount = partitions,
            ReplicationFactor = (short)replicas,
            Assignments = assignments,
            Configs = configs,
        };
        var outcome = (await admin.CreateTopicsAsync([topic], cancellationToken: context.Stop))[name];
        if (outcome.Error is { ErrorCode: ErrorCode.TopicAlreadyExists } && options.Has(_all.IfNotExists))
            return;
        var created = outcome.Value;
        context.Out.WriteLine($"Created topic {name}.");
        var minIsr = created.Configs?.FirstOrDefault(config => config.Name == "min.insync.replicas");
        if (
            created.ReplicationFactor > 1
            && !configs.ContainsKey("min.insync.replicas")
            && int.TryParse(minIsr?.Value, out var required)
            && required >= created.ReplicationFactor
        )
        {
            await context.Out.FlushAsync();
            context.WriteHint(Hints.NoSpareReplica(name, created.ReplicationFactor, required));
        }
    }

    private async Task ListAsync(VerbContext context, AdminClient admin, ArgumentSet options)
    {
        var topics = await FindAsync(context, admin, options.ValueOf(_all.Topic), options.Has(_all.ExcludeInternal));
        if (context.Listing is { } listing)
            topics.ForEach(topic => listing.Add(json => json.WriteString("topic", topic)));
        else
            context.Out.WriteLine(string.Join('\n', topics));
    }

    private async Task AlterAsync(VerbContext context, AdminClient admin, ArgumentSet options)
    {
        var topics = await FindTargetsAsync(context, admin, options);
        if (topics.Count == 0)
            return;
        var total = options.IntOf(_all.Partitions);
        var assignments = ReplicaAssignments.Parse(options.ValueOf(_all.ReplicaAssignment));
        var changes = new Dictionary<string, NewPartitions>();
        var described = assignments is null ? null : await admin.DescribeTopicsAsync(topics, cancellationToken: context.Stop);
        foreach (var topic in topics)
            changes[topic] = new NewPartitions(
                total,
                assignments?.OrderBy(pair => pair.Key).Skip(described![topic].Value.Partitions.Count).Select(pair => pair.Value).ToList()
            );
        foreach (var outcome in (await admin.CreatePartitionsAsync(changes, cancellationToken: context.Stop)).Values)
            _ = outcome.Value;
    }

    private async Task DeleteAsync(VerbContext context, AdminClient admin, ArgumentSet options)
    {
        var topics = await FindTargetsAsync(context, admin, options);
        if (topics.Count == 0)
            return;
        foreach (var outcome in (await admin.DeleteTopicsAsync(topics, cancellationToken: context.Stop)).Values)
            _ = outcome.Value;
    }

    /// <summary>
    /// Finds the topics to alter or delete. A name, or a list of names, is literal: as wildcards, its dots would select other topics. A pattern never selects
    /// an internal topic.
    /// </summary>
    private async Task<List<string>> FindTargetsAsync(VerbContext context, AdminClient admin, ArgumentSet options)
    {
        var name = options.Required(_all.Topic);
        var topics = await FindAsync(context, admin, name, excludeInternal: false);
        var names = new TopicFilter(name).Alternatives.Split('|');
        var isLiteral = names.All(one => one.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '_' or '-'));
        topics.RemoveAll(topic => !names.Contains(topic) && (isLiteral || TopicFilter.IsInternal(topic)));
        if (topics.Count == 0 && name.Length > 0 && !options.Has(_all.IfExists))
            throw new VerbException($"Topic '{name}' does not exist as expected").Because(FailureCause.TopicNotListed);
        return topics;
    }

    private static Dictionary<string, string?> ReadConfigs(IReadOnlyList<string> settings)
    {
        var configs = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var setting in settings)
        {
            var equals = setting.IndexOf('=', StringComparison.Ordinal);
            if (equals < 0 || equals == setting.Length - 1)
                throw new VerbException("requirement failed: Invalid topic config: all configs to be added must be in the format \"key=val\".").Because(
                    FailureCause.ListWithoutBrackets
                );
            configs[setting[..equals].Trim()] = setting[(equals + 1)..].Trim();
        }

        TopicConfig.Validate(configs);
        return configs.ToDictionary(pair => pair.Key, string? (pair) => pair.Value, StringComparer.Ordinal);
    }
}
