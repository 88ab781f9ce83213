using Barnabas.Client.Admin;
using Barnabas.Client.Producer;
using Barnabas.Connect.Config;
using Barnabas.Connect.ErrorHandling;
using Barnabas.Connect.Secrets;
using Barnabas.Connect.Tasks;

namespace Barnabas.Connect.Worker;

/// <summary>Creates the dead letter queues of source and sink tasks.</summary>
internal static class DeadLetterQueues
{
    /// <summary>The dead letter topic that a connector names, or an empty string.</summary>
    public static string TopicOf(ConfigValues values) => values.GetString("errors.deadletterqueue.topic.name").Trim();

    /// <summary>Returns null if the connector names no dead letter topic. The queue gets its own producer unless one is passed.</summary>
    public static DeadLetterQueue? Create(
        ConnectorTaskId id,
        ConfigValues values,
        ConnectorClients clients,
        SecretMask mask,
        Producer<byte[]?, byte[]?>? producer = null,
        TopicLimits? limits = null,
        (string Name, TopicCreation Creation)? pluginTopic = null
    )
    {
        var name = pluginTopic?.Name ?? TopicOf(values);
        if (name.Length == 0)
            return null;
        var topic = new NewTopic
        {
            Name = name,
            PartitionCount = 1,
            ReplicationFactor = values.GetShort("errors.deadletterqueue.topic.replication.factor"),
        };

        // A topic from the plugin's own settings needs no credentials for an admin client, and has the context headers by default.
        const string HeadersKey = "errors.deadletterqueue.context.headers.enable";
        var admin = pluginTopic is null ? clients.AdminOptionsOf($"connector-dlq-adminclient-{id}") : null;
        return new DeadLetterQueue(
            topic,
            values.IsGiven(HeadersKey) ? values.GetBoolean(HeadersKey) : pluginTopic is not null,
            id,
            producer ?? clients.CreateProducer($"connector-dlq-producer-{id}", transactionalId: null, writesDeadLetters: true),
            () => new AdminClient(admin!, clients.Environment),
            clients.Environment.LoggerFactory.CreateLogger("Barnabas.Connect")
        )
        {
            Mask = mask,
            Limits = limits,
            Creation = pluginTopic?.Creation,
        };
    }
}
