using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Client.Networking;
using Barnabas.Client.Producer;
using Barnabas.Client.Security;
using Barnabas.Protocol;

namespace Barnabas.Connect.Tasks;

/// <summary>Adds the client, its principal and the required ACL to an authorization error. Each of a task's clients can have its own principal.</summary>
internal sealed class Denials(TimeProvider time)
{
    public static bool IsDenial(KafkaException error) =>
        error.ErrorCode is ErrorCode.TopicAuthorizationFailed or ErrorCode.GroupAuthorizationFailed or ErrorCode.TransactionalIdAuthorizationFailed;

    /// <summary>The message of an error, followed by the required ACL if the error is a denial.</summary>
    public string Explain(KafkaException error, ClientOptions client, string acl)
    {
        // An idempotent producer that may write to no topic is denied its producer ID.
        if (!IsDenial(error) && (client, error.ErrorCode) is not (ProducerOptions, ErrorCode.ClusterAuthorizationFailed))
            return error.Message;
        var role = client switch
        {
            AdminClientOptions => "admin client",
            ConsumerOptions => "consumer",
            _ => "producer",
        };
        return $"{error.Message.TrimEnd('.')}. The principal of the connector's {role}, {ClientPrincipal.Describe(client, time)}, needs {acl}.";
    }

    public string OfCreation(KafkaException error, ClientOptions admin, string topic) =>
        Explain(error, admin, $"Create on topic {topic}, or Describe if it exists");

    public string OfConsumer(KafkaException error, ConsumerOptions consumer) =>
        Explain(error, consumer, "Read on " + (error.ErrorCode == ErrorCode.GroupAuthorizationFailed ? $"group {consumer.GroupId}" : TopicsOf(error)));

    public string OfProducer(KafkaException error, ProducerOptions producer, string topic) =>
        Explain(
            error,
            producer,
            "Write on " + (error.ErrorCode == ErrorCode.TransactionalIdAuthorizationFailed ? $"transactional ID {producer.TransactionalId}" : $"topic {topic}")
        );

    private static string TopicsOf(KafkaException error) =>
        ErrorClassification.UnauthorizedTopicsOf(error) switch
        {
            [] => "the connector's topics",
            [var topic] => $"topic {topic}",
            var topics => $"topics {string.Join(", ", topics)}",
        };
}
