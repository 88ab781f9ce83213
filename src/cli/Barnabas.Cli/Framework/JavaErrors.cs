using Barnabas.Protocol;

namespace Barnabas.Cli.Framework;

/// <summary>Formats errors like Kafka's tools: the Java exception class, then the message. Scripts match on these class names.</summary>
internal static class JavaErrors
{
    public static string Describe(KafkaException error) => $"{NameOf(error)}: {error.Message}";

    /// <summary>Returns the name of the corresponding Java exception class.</summary>
    public static string NameOf(KafkaException error) => $"org.apache.kafka.common.errors.{ClassName(error.ErrorCode)}";

    private static string ClassName(ErrorCode code) =>
        code switch
        {
            ErrorCode.NonEmptyGroup => "GroupNotEmptyException",
            ErrorCode.TopicAlreadyExists => "TopicExistsException",
            ErrorCode.MessageTooLarge => "RecordTooLargeException",
            ErrorCode.RequestTimedOut => "TimeoutException",
            ErrorCode.KafkaStorageError => "KafkaStorageException",
            ErrorCode.InvalidConfig => "InvalidConfigurationException",
            ErrorCode.GroupAuthorizationFailed => "GroupAuthorizationException",
            ErrorCode.TopicAuthorizationFailed => "TopicAuthorizationException",
            ErrorCode.ClusterAuthorizationFailed => "ClusterAuthorizationException",
            ErrorCode.GroupSubscribedToTopic => "GroupSubscribedToTopicException",
            _ when code.ToString() is var name && name.EndsWith("Exception", StringComparison.Ordinal) => name,
            _ => code + "Exception",
        };
}
