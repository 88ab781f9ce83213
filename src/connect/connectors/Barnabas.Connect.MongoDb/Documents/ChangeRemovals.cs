using MongoDB.Bson;

namespace Barnabas.Connect.MongoDb.Documents;

/// <summary>Recognizes the change events that remove or replace documents without an event for each.</summary>
internal static class ChangeRemovals
{
    /// <summary>Returns a clause for the status of a replica, or null for any other event.</summary>
    public static string? Describe(BsonDocument change) =>
        (change.Field("operationType") as BsonString)?.Value switch
        {
            "drop" => "the source collection was dropped, which never empties a replica",
            "dropDatabase" => "the source database was dropped, which never empties a replica",
            "rename" => "a source collection was renamed, which has no events for its documents",
            _ => null,
        };
}
