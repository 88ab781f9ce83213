using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Barnabas.Client.Admin;
using Barnabas.Protocol;
using Microsoft.Extensions.Logging;

namespace Barnabas.Aspire.Hosting;

/// <summary>Creates the topics of <c>WithTopic</c> when the broker is healthy. If this fails, the resources that wait for it do not start.</summary>
internal static class DeclaredTopics
{
    public static async Task CreateAsync(BarnabasResource resource, ILogger logger, CancellationToken cancellationToken)
    {
        if (resource.Topics.Count == 0)
            return;
        var address = $"{resource.PrimaryEndpoint.Host}:{resource.PrimaryEndpoint.Port}";
        await using var admin = new AdminClient(new AdminClientOptions { BootstrapServers = [address] });
        var failures = new List<string>();
        foreach (var (topic, outcome) in await admin.CreateTopicsAsync(resource.Topics, cancellationToken: cancellationToken))
        {
            if (outcome.Error is null)
                AspireLogMessages.TopicCreated(logger, topic);
            else if (outcome.Error.ErrorCode == ErrorCode.TopicAlreadyExists)
                AspireLogMessages.TopicExists(logger, topic);
            else
            {
                AspireLogMessages.TopicFailed(logger, topic, outcome.Error.Message);
                failures.Add($"Failed to create the topic {topic} on {resource.Name}: {outcome.Error.Message}");
            }
        }
        if (failures.Count > 0)
            throw new DistributedApplicationException(string.Join(Environment.NewLine, failures));
    }
}
