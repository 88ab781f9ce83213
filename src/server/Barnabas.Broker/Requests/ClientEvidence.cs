using System.Net;
using Barnabas.Client.Admin;
using Barnabas.Metadata.Image;
using Barnabas.Protocol.Acls;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Requests;

/// <summary>What a node has recently seen of its clients, for diagnoses. All of it is bounded, and only in memory. Thread-safe.</summary>
internal sealed class ClientEvidence(TimeProvider time, ILogger logger)
{
    public const int MaxTextLength = 300;

    public RejectedRequests Rejections { get; } = new(time, logger);

    public ConsumerStarts Consumers { get; } = new(time);

    public BusiestClients Traffic { get; } = new(time);

    /// <summary>Shortens a text that a client has chosen, and replaces its control characters.</summary>
    public static string Printable(string text) => string.Concat(text.Take(MaxTextLength).Select(c => char.IsControl(c) ? '?' : c));

    public static ClientIdentity Identify(string? clientId, KafkaPrincipal principal, IPAddress address) =>
        new(Printable(clientId ?? ""), Printable(principal.ToString()), address.ToString());

    /// <summary>Returns the evidence that the caller may see, with the traffic of the named topics.</summary>
    public BrokerEvidence DescribeFor(RequestContext context, TopicsImage topics, IEnumerable<string> names)
    {
        var caller = new EvidenceReader(context);
        var visible = names
            .Distinct()
            .Select(name => topics.Find(name))
            .OfType<TopicImage>()
            .Where(topic => caller.MayDescribe(ResourceType.Topic, topic.Name));
        var (rates, isComplete) = Traffic.Read(visible.ToDictionary(topic => topic.Id, topic => topic.Name));
        var masked = rates.Select(rate => caller.MayIdentify(rate.Client!.Principal) ? rate : rate with { Client = null });
        return new(Rejections.DescribeFor(caller), Consumers.DescribeFor(caller, topics), ClientTraffic.Summarize(masked), isComplete);
    }
}

/// <summary>Decides which evidence the client of a request may see.</summary>
internal sealed class EvidenceReader(RequestContext context)
{
    private readonly bool _isAdministrator = context.Probe(AclOperation.Alter, ResourceType.Cluster, AclBinding.ClusterName);
    private readonly string _principal = context.Principal.ToString();

    /// <summary>A client of another principal is identified only to a caller that may alter the cluster, and therefore its ACLs.</summary>
    public bool MayIdentify(string principal) => _isAdministrator || (principal == _principal && IsExact(principal));

    public bool MayDescribe(ResourceType type, string name) => (_isAdministrator || IsExact(name)) && context.Probe(AclOperation.Describe, type, name);

    // The ACLs of a name that was shortened or escaped are unknown.
    private static bool IsExact(string name) => name.Length < ClientEvidence.MaxTextLength && !name.Contains('?', StringComparison.Ordinal);
}
