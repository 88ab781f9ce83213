using System.Net.Sockets;
using DnsClient;
using MongoDB.Driver;

namespace Barnabas.Connect.MongoDb.Connections;

/// <summary>Classifies the errors of the driver and the server.</summary>
internal static class MongoErrors
{
    public const int Unauthorized = 13;
    public const int NamespaceExists = 48;
    public const int InvalidOptions = 72;
    public const int HistoryLost = 286;
    public const int StrictApiError = 323;
    public const int DocumentTooLarge = 10334;
    public const int DuplicateKey = 11000;

    /// <summary>Whether the error is caused by the server's state, the network or the credentials, and not by the request.</summary>
    public static bool IsOutage(Exception error) =>
        error switch
        {
            MongoNotPrimaryException or MongoNodeIsRecoveringException or MongoWriteConcernException => true,
            MongoCommandException command => IsOutage(command.Code)
                || command.HasErrorLabel("RetryableWriteError")
                || command.HasErrorLabel("ResumableChangeStreamError")
                || command.HasErrorLabel("SystemOverloadedError"),
            MongoConnectionException or MongoConnectionPoolPausedException or MongoWaitQueueFullException => true,
            MongoCursorNotFoundException or MongoExecutionTimeoutException => true,
            TimeoutException or IOException or SocketException or DnsResponseException => true,
            _ => false,
        };

    public static bool IsOutage(int code) =>
        code
            is 6
                or 7
                or 89
                or 9001
                or 202
                or 384 // Network errors between servers.
                or 91
                or 189
                or 10107
                or 11600
                or 11602
                or 13435
                or 13436
                or 133
                or 134
                or 211 // Shutdowns and elections.
                or 24
                or 46
                or 50
                or 64
                or 112
                or 117
                or 262
                or 264
                or 365
                or 462
                or 11601
                or 16500 // Locks, timeouts and overload.
                or 70
                or 82
                or 83
                or 90 // A shard is unreachable.
                or 63
                or 150
                or 234
                or 249
                or 13388 // Stale routing in a sharded cluster.
                or 217
                or 251 // The transaction that moves a document to another shard was interrupted.
                or 43
                or 136
                or 175
                or 237 // Killed cursors.
                or 215
                or 371
                or 8000
                or 12501
                or 14031 // A drop in progress, blocked writes, quotas and full disks.
                or Unauthorized
                or 18
                or 391;

    /// <summary>Whether the error of one write is known to be caused by its content. Only such a write may be skipped.</summary>
    public static bool IsRecordError(int code) =>
        code
            is 2
                or 9
                or 14
                or 15
                or 22
                or 73
                or 241
                or 13297 // Invalid values and namespaces.
                or 28
                or 34
                or 40
                or (>= 52 and <= 57)
                or 66
                or 111
                or 9248804 // Invalid field names, paths and IDs.
                or 61
                or 31025 // A missing or changed shard key.
                or 121
                or DuplicateKey // Validators and unique indexes.
                or DocumentTooLarge
                or 10003
                or 17280
                or 17419
                or 17420 // Size limits.
                or 171
                or 201
                or 16746
                or 16766
                or 17261
                or 17262 // Values that a compound, hashed or text index rejects.
                or 13026
                or 13027
                or 13067
                or 13068
                or 16755
                or 16756
                or 16804; // Values that a geospatial index rejects.

    public static int CodeOf(Exception error) => error is MongoCommandException command ? command.Code : 0;

    public static string Describe(Exception error) =>
        error switch
        {
            MongoCommandException command => $"{command.ErrorMessage} (error {command.Code})",
            MongoAuthenticationException { InnerException: { } cause } => $"authentication failed: {Describe(cause)}",
            MongoConnectionException { InnerException: { } cause } => cause.GetBaseException().Message,
            _ => error.Message,
        };
}
