using Barnabas.Connect.Data;
using Barnabas.Connect.Errors;
using Barnabas.Connect.MongoDb.Connections;
using Barnabas.Connect.MongoDb.Documents;
using MongoDB.Bson;

namespace Barnabas.Connect.MongoDb.Source;

/// <summary>The position of the source, and its form as a Connect offset.</summary>
/// <param name="Token">The resume token. During a copy, it is the point at which the change stream starts afterwards.</param>
/// <param name="Copy">The progress of the copy; null if the change stream is being read.</param>
/// <param name="LastEvent">The last event that was read, or null. Unlike an idle stream's token, it is missing from the oplog after a restore.</param>
internal sealed record SourcePosition(BsonDocument Token, CopyPosition? Copy, OplogPosition? LastEvent = null)
{
    private const string LastEventField = "last.event";

    // Keeps offsets small. A longer ID is not stored, and its collection is copied again after a restart.
    private const int MaxIdLength = 4096;

    /// <summary>
    /// Parses an offset. Returns null if MongoDB's Kafka connector wrote the offset during a copy that it did not finish, because such an offset has no resume
    /// token.
    /// </summary>
    /// <exception cref="ConnectException">The offset is invalid.</exception>
    public static SourcePosition? Parse(IReadOnlyDictionary<string, object?> offset)
    {
        try
        {
            if (offset.ContainsKey("copy") && !offset.ContainsKey("copy.ns"))
                return null;
            var token = BsonParser.ParseJson(offset.GetValueOrDefault("_id") as string ?? "null") as BsonDocument;
            if (token?.Contains("_data") != true)
                throw new DataException("_id must be a resume token as JSON text, such as {\"_data\": \"8265...\"}");
            if (!offset.ContainsKey("copy"))
                return new SourcePosition(token, null, OplogPosition.Of(offset.GetValueOrDefault(LastEventField) is string data ? new("_data", data) : null));
            if ((offset["copy.ns"] as string)?.Split('.', 2) is not [var database, var collection])
                throw new DataException("copy.ns must be database.collection");
            var lastId = offset.GetValueOrDefault("copy.id") is string id ? BsonParser.ParseJson(id) : null;
            return new SourcePosition(token, new CopyPosition(new MongoNamespace(database, collection), lastId));
        }
        catch (DataException error)
        {
            throw new ConnectException($"Invalid source offset: {error.Message}", error);
        }
    }

    public Dictionary<string, object?> ToOffset()
    {
        var offset = new Dictionary<string, object?> { ["_id"] = JsonFormatter.Format(Token, JsonFormat.Relaxed) };
        if (LastEvent is not null)
            offset[LastEventField] = LastEvent.Data;
        if (Copy is null)
            return offset;
        (offset["copy"], offset["copy.ns"]) = ("true", Copy.Namespace.ToString());
        if (Copy.LastId is { } id && JsonFormatter.Format(id, JsonFormat.Extended) is { Length: <= MaxIdLength } json)
            offset["copy.id"] = json;
        return offset;
    }
}

/// <summary>The progress of a copy. Collections are copied in the order of their names, and documents in the order of their IDs.</summary>
/// <param name="Namespace">The current collection.</param>
/// <param name="LastId">The ID of its last copied document; null to copy it from the start.</param>
internal sealed record CopyPosition(MongoNamespace Namespace, BsonValue? LastId);
