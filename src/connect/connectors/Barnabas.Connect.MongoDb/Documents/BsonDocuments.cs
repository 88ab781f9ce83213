using MongoDB.Bson;
using MongoDB.Bson.IO;
using MongoDB.Bson.Serialization;
using MongoDB.Bson.Serialization.Serializers;

namespace Barnabas.Connect.MongoDb.Documents;

/// <summary>Operations on documents that the sink and the source share.</summary>
internal static class BsonDocuments
{
    public const string Id = "_id";

    /// <summary>Returns a field, or null if it is missing.</summary>
    public static BsonValue? Field(this BsonDocument document, string name) => document.TryGetValue(name, out var value) ? value : null;

    /// <summary>Returns the field of that name, or else the field at that dotted path; null if neither exists.</summary>
    public static BsonValue? FieldAt(this BsonDocument document, string path) =>
        document.Field(path) ?? (path.Split('.', 2) is [var first, var rest] ? (document.Field(first) as BsonDocument)?.FieldAt(rest) : null);

    /// <summary>Serializes a document of any size, and of any depth that the server stores.</summary>
    public static byte[] ToBytes(this BsonDocument document)
    {
        using var stream = new MemoryStream();
        using (var writer = new BsonBinaryWriter(stream, new BsonBinaryWriterSettings { MaxDocumentSize = int.MaxValue, MaxSerializationDepth = int.MaxValue }))
            BsonDocumentSerializer.Instance.Serialize(BsonSerializationContext.CreateRoot(writer), document);
        return stream.ToArray();
    }

    /// <summary>Returns the value if it is a document, or the documents in it if it is an array.</summary>
    public static IEnumerable<BsonDocument> NestedDocuments(this BsonValue value) =>
        value switch
        {
            BsonDocument document => [document],
            BsonArray array => array.SelectMany(NestedDocuments),
            _ => [],
        };
}
