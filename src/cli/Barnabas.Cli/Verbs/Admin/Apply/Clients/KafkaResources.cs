using Barnabas.Cli.Verbs.Admin.Apply.Files;
using Barnabas.Cli.Verbs.Admin.Apply.Planning;
using Barnabas.Client.Admin;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;

namespace Barnabas.Cli.Verbs.Admin.Apply.Clients;

/// <summary>Reads and changes topics, quotas and ACLs, in batches.</summary>
internal sealed class KafkaResources(AdminClient admin, CancellationToken stop)
{
    // A controller writes at most 10,000 metadata records for one request.
    private const int MaxRecords = 8_000;
    private const int MaxTopics = 500;
    private const int AssumedPartitions = 50;
    private const int MaxQuotas = 32;

    /// <summary>Groups changes into requests, in the order of their execution. Topics precede ACLs, which can restrict the caller.</summary>
    public static IEnumerable<IReadOnlyList<Change>> Batch(List<Change> changes) =>
        [
            .. Split(changes.OfType<CreateTopic>(), one =>
                1 + one.Topic.Configs.Count + (one.Topic.PartitionCount is > 0 and var count ? count : AssumedPartitions)
            ),
            .. Split(changes.OfType<ConfigureTopic>(), one => one.Settings.Count),
            .. Split(changes.OfType<AddPartitions>(), one => one.Total),
            .. changes.OfType<SetQuota>().Chunk(MaxQuotas),
            // The last request is the full one, so that it has all of the cluster's own ACLs.
            .. changes.OfType<CreateAcl>().Reverse().Chunk(MaxRecords).Reverse().Select(batch => Enumerable.Reverse(batch).ToList()),
        ];

    public async Task ReadTopicsAsync(IEnumerable<(string Name, Place? Place)> topics, ClusterSnapshot snapshot)
    {
        foreach (var batch in topics.Chunk(MaxTopics))
        {
            var described = await admin.DescribeTopicsAsync([.. batch.Select(topic => topic.Name)], cancellationToken: stop);
            List<ConfigResource> existing = [.. described.Where(pair => pair.Value.IsSuccess).Select(pair => ResourceOf(pair.Key))];
            var configs = await admin.DescribeConfigsAsync(existing, cancellationToken: stop);
            foreach (var (name, place) in batch)
            {
                if ((described[name].Error ?? configs[ResourceOf(name)].Error) is { } error)
                {
                    if (error.ErrorCode != ErrorCode.UnknownTopicOrPartition)
                        snapshot.Errors.Add(new(place, $"Cannot read the topic {name}: {Explain(error, "Describe and DescribeConfigs on the topic")}"));
                    continue;
                }
                // A partition that is being reassigned has additional replicas.
                var partitions = described[name].Value.Partitions;
                var config = configs[ResourceOf(name)].Value.ToDictionary(entry => entry.Name);
                snapshot.Topics[name] = new(partitions.Count, partitions.Min(partition => partition.Replicas.Count), config);
            }
        }
    }

    /// <returns>False if the cluster has no authorizer.</returns>
    public async Task<bool> ReadAclsAsync(Place? place, ClusterSnapshot snapshot)
    {
        try
        {
            snapshot.Acls.UnionWith(await admin.DescribeAclsAsync(AclBindingFilter.Any, cancellationToken: stop));
        }
        catch (KafkaException error) when (error.ErrorCode == ErrorCode.ClusterAuthorizationFailed)
        {
            snapshot.Errors.Add(new(place, $"Cannot read the ACLs: {Explain(error, "Describe on the cluster")}"));
        }
        catch (KafkaException error) when (error.ErrorCode == ErrorCode.SecurityDisabled)
        {
            return false;
        }
        return true;
    }

    public async Task ReadQuotasAsync(Place? place, ClusterSnapshot snapshot)
    {
        try
        {
            foreach (var (entity, values) in await admin.DescribeClientQuotasAsync([], cancellationToken: stop))
            {
                if (entity.Values.Contains(QuotaEntity.Default))
                    snapshot.Errors.Add(new(place, $"A quota belongs to the name {QuotaEntity.Default}, which a file cannot distinguish from the default."));
                else
                    snapshot.Quotas[new(NameOf("user"), NameOf("client-id"), NameOf("ip"))] = values;

                string? NameOf(string type) => entity.TryGetValue(type, out var name) ? name ?? QuotaEntity.Default : null;
            }
        }
        catch (KafkaException error) when (error.ErrorCode == ErrorCode.ClusterAuthorizationFailed)
        {
            snapshot.Errors.Add(new(place, $"Cannot read the quotas: {Explain(error, "DescribeConfigs on the cluster")}"));
        }
    }

    /// <summary>Sends one of the batches, and returns its rejected changes.</summary>
    public async Task<List<(Change Change, Problem Problem)>> SendAsync(IReadOnlyList<Change> batch, bool validateOnly)
    {
        switch (batch[0])
        {
            case CreateTopic:
                var created = await admin.CreateTopicsAsync([.. batch.Cast<CreateTopic>().Select(one => one.Topic)], validateOnly, cancellationToken: stop);
                return Rejections(one => created[one.Name].Error, "Create on the topic or the cluster");
            case ConfigureTopic:
                var settings = batch.Cast<ConfigureTopic>().ToDictionary(one => ResourceOf(one.Name), one => one.Settings);
                var altered = await admin.IncrementalAlterConfigsAsync(settings, validateOnly, cancellationToken: stop);
                return Rejections(one => altered[ResourceOf(one.Name)].Error, "AlterConfigs on the topic");
            case AddPartitions:
                var totals = batch.Cast<AddPartitions>().ToDictionary(one => one.Name, one => new NewPartitions(one.Total));
                var grown = await admin.CreatePartitionsAsync(totals, validateOnly, cancellationToken: stop);
                return Rejections(one => grown[one.Name].Error, "Alter on the topic");
            case SetQuota:
                var errors = batch.Zip(await Task.WhenAll(batch.Cast<SetQuota>().Select(one => SetQuotaAsync(one, validateOnly)))).ToDictionary();
                return Rejections(one => errors[one], "AlterConfigs on the cluster");
            case CreateAcl when validateOnly:
                // CreateAcls has no validation mode.
                var allowed = (await admin.DescribeClusterAsync(includeAuthorizedOperations: true, cancellationToken: stop)).AuthorizedOperations;
                return allowed == int.MinValue || (allowed & AclOperations.Bit(AclOperation.Alter)) != 0
                    ? []
                    : [(batch[0], new(batch[0].Place, "Adding ACLs needs the permission Alter on the cluster."))];
            default:
                var added = await admin.CreateAclsAsync([.. batch.Cast<CreateAcl>().Select(one => one.Acl)], cancellationToken: stop);
                return Rejections(one => added[((CreateAcl)one).Acl].Error, "Alter on the cluster");
        }

        List<(Change, Problem)> Rejections(Func<Change, KafkaException?> errorOf, string permission) =>
            [.. from change in batch let error = errorOf(change) where error is not null select (change, change.Rejected(Explain(error, permission)))];
    }

    private static ConfigResource ResourceOf(string topic) => new(ConfigResourceType.Topic, topic);

    private static string Explain(KafkaException error, string permission) =>
        error.ErrorCode is ErrorCode.TopicAuthorizationFailed or ErrorCode.ClusterAuthorizationFailed
            ? $"The principal is not authorized. It needs {permission}."
            : error.Message;

    private static IEnumerable<IReadOnlyList<Change>> Split<T>(IEnumerable<T> changes, Func<T, long> recordsOf)
        where T : Change
    {
        var (batch, records) = (new List<Change>(), 0L);
        foreach (var change in changes)
        {
            if (batch.Count > 0 && (batch.Count == MaxTopics || records + recordsOf(change) > MaxRecords))
            {
                yield return batch;
                (batch, records) = ([], 0);
            }
            batch.Add(change);
            records += recordsOf(change);
        }
        if (batch.Count > 0)
            yield return batch;
    }

    private async Task<KafkaException?> SetQuotaAsync(SetQuota quota, bool validateOnly)
    {
        try
        {
            var entity = quota.Entity.Parts.ToDictionary(part => part.Type, part => part.Name == QuotaEntity.Default ? null : part.Name);
            await admin.AlterClientQuotasAsync(entity, quota.Values, validateOnly, cancellationToken: stop);
            return null;
        }
        catch (KafkaException error)
        {
            return error;
        }
    }
}
