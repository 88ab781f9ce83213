using Barnabas.Connect.Errors;
using Barnabas.Connect.MongoDb.Connections;
using Barnabas.Connect.MongoDb.Documents;
using MongoDB.Bson;

namespace Barnabas.Connect.MongoDb.Sink;

/// <summary>Decides what the result of a bulk write means for each of its records.</summary>
internal static class BulkResults
{
    /// <summary>Marks the applied writes as done and the rejected writes as failed. The others must be sent again.</summary>
    /// <returns>The cause of an outage, or null if the remaining writes can be sent immediately.</returns>
    /// <exception cref="ConnectException">An error is neither a known outage nor known to be caused by its record.</exception>
    public static string? Apply(List<PendingWrite> request, bool isOrdered, List<(int Index, int Code, string Message)> errors, string? writeConcernError)
    {
        // Writes that are not replicated may be rolled back, and so may the documents that other writes conflicted with.
        if (writeConcernError is not null)
        {
            MarkUncertain(request);
            return $"the write concern was not satisfied: {writeConcernError}";
        }

        string? outage = null,
            unknown = null;
        var failed = new HashSet<int>();
        foreach (var (index, code, message) in errors)
        {
            failed.Add(index);

            // An update that moves a document to another shard must be alone in its request. The caller halves the request until it is.
            if (code == MongoErrors.InvalidOptions && request.Count > 1)
                continue;
            if (MongoErrors.IsOutage(code))
                outage = $"{message} (error {code})";
            else if (!MongoErrors.IsRecordError(code))
                unknown ??= $"Failed to write the record of {request[index].Place}: {message} (error {code})";
            else if (request[index] is { IsDone: false, IsRevised: false })
                Reject(request[index], code, message);
        }

        var attempted = isOrdered && failed.Count > 0 ? failed.Min() : request.Count;
        for (var index = 0; index < attempted; index++)
            if (!failed.Contains(index))
                request[index].IsDone = true;
        if (outage is not null)
            MarkUncertain(request);
        else if (unknown is not null)
            throw new ConnectException($"{unknown}. The record is never skipped, because the server may have caused the error");
        return outage;
    }

    public static void MarkUncertain(IEnumerable<PendingWrite> writes)
    {
        foreach (var write in writes)
            write.IsUncertain = true;
    }

    /// <summary>Whether a request failed as a whole because of the content or the namespace of a record.</summary>
    public static bool IsCausedByOneRecord(Exception error) =>
        error is BsonSerializationException || MongoErrors.CodeOf(error) is 15 or 22 or 73 or 13297 or MongoErrors.DocumentTooLarge;

    /// <summary>Compares values without regard to the order of fields, which the server can change.</summary>
    public static bool HaveSameFields(BsonValue sent, BsonValue? stored) =>
        (sent, stored) switch
        {
            (BsonDocument first, BsonDocument second) => first.ElementCount == second.ElementCount
                && first.All(field => HaveSameFields(field.Value, second.Field(field.Name))),
            (BsonArray first, BsonArray second) => first.Count == second.Count && first.Zip(second, HaveSameFields).All(isSame => isSame),
            _ => sent.Equals(stored),
        };

    private static void Reject(PendingWrite write, int code, string message)
    {
        if (code == MongoErrors.DuplicateKey && write.Config.ReplicatesChanges)
        {
            if (!write.IsFallback && write.Config.CreateFallback(write.Record, IsDuplicateId(message)) is { } fallback)
                (write.Model, write.IsFallback) = (fallback, true);
            else
                write.Error = $"{message} (error {code}). Changes can violate a unique index temporarily, so the target's indexes should not be unique";
        }
        else if (code == MongoErrors.DuplicateKey && write.IdKind == IdKind.Record && IsDuplicateId(message))
        {
            // A replay by a user that may not read the collection.
            write.IsDone = true;
        }
        else
        {
            write.Error = message.Contains(DottedNameGuard.Reason, StringComparison.Ordinal) ? DottedNameGuard.Reason : $"{message} (error {code})";
        }
    }

    // The driver does not expose the error's key pattern.
    private static bool IsDuplicateId(string message) => message.Split("dup key: { ", 2) is [_, var key] && key.StartsWith("_id:", StringComparison.Ordinal);
}
