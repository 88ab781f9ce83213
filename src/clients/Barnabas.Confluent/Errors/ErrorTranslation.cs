#nullable enable
using Barnabas.Client;
using Barnabas.Client.Consumer;
using Barnabas.Client.Networking;
using Barnabas.Client.Producer;
using Barnabas.Protocol;

namespace Confluent.Kafka;

/// <summary>Maps exceptions of the underlying client to librdkafka errors.</summary>
internal static class ErrorTranslation
{
    /// <summary>Whether the exception is an expected result of a cluster error or an application call.</summary>
    public static bool IsExpected(Exception error) =>
        error
            is BarnabasException
                or KafkaException
                or OperationCanceledException
                or TimeoutException
                or InvalidOperationException
                or ArgumentException
                or MalformedMessageException
                or Barnabas.Configuration.ConfigException;

    public static Error ToError(this Exception error) =>
        error switch
        {
            KafkaException translated => translated.Error,
            BarnabasException { ErrorCode: BarnabasErrorCode.FencedInstanceId or BarnabasErrorCode.UnreleasedInstanceId } fenced
            and not (FatalTransactionException or TransactionAbortableException) => new(CodeOf(fenced.ErrorCode), fenced.Message, isFatal: true),
            FatalTransactionException fatal => new(CodeOf(fatal.ErrorCode), fatal.InnerException?.Message ?? fatal.Message, isFatal: true),
            TransactionAbortableException { InnerException: { } cause } when cause.ToError() is var reason => new(reason.Code, reason.Reason),
            KafkaTimeoutException timeout => new(ErrorCode.Local_TimedOut, timeout.Message),
            UnresolvedBootstrapException unresolved => new(ErrorCode.Local_Resolve, unresolved.Message),
            NoOffsetForPartitionException or OffsetOutOfRangeException => new(ErrorCode.Local_AutoOffsetReset, error.Message),
            LogTruncationException truncation => new(ErrorCode.Local_LogTruncation, truncation.Message),
            CommitFailedException commit => new((ErrorCode)(int)commit.ErrorCode, commit.Message),
            BarnabasException kafka => new(CodeOf(kafka.ErrorCode), kafka.Message == ErrorCodes.Message(kafka.ErrorCode) ? null : kafka.Message),
            OperationCanceledException => new(ErrorCode.Local_TimedOut),
            ObjectDisposedException => new(ErrorCode.Local_Destroy),
            InvalidOperationException => new(ErrorCode.Local_State),
            _ => new(ErrorCode.Local_Fail, error.Message),
        };

    /// <summary>Converts a per-key admin outcome to an error.</summary>
    public static Error ErrorOf<T>(Barnabas.Client.Admin.Outcome<T> outcome) => outcome.Error is { } error ? error.ToError() : new Error(ErrorCode.NoError);

    private static ErrorCode CodeOf(BarnabasErrorCode code) =>
        code switch
        {
            BarnabasErrorCode.NetworkException => ErrorCode.Local_Transport,
            BarnabasErrorCode.ProducerFenced or BarnabasErrorCode.InvalidProducerEpoch => ErrorCode.Local_Fenced,
            BarnabasErrorCode.SaslAuthenticationFailed or BarnabasErrorCode.UnsupportedSaslMechanism => ErrorCode.Local_Authentication,
            _ => (ErrorCode)(int)code,
        };
}
