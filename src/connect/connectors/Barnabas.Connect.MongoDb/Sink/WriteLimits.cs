using System.Text;
using Barnabas.Connect.Data;
using Barnabas.Connect.MongoDb.Documents;
using MongoDB.Bson;
using MongoDB.Driver;

namespace Barnabas.Connect.MongoDb.Sink;

/// <summary>Rejects a write that the driver cannot serialize. Otherwise the driver would fail the whole batch without identifying the invalid write.</summary>
internal static class WriteLimits
{
    private const int MaxDocumentBytes = 16 * 1024 * 1024;
    private const int MaxElementOverhead = 32;

    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <exception cref="DataException">The write is too large or too deep, or contains text that BSON cannot represent.</exception>
    public static void Check(WriteModel<BsonDocument> model)
    {
        var (filter, document) = model switch
        {
            InsertOneModel<BsonDocument> insert => (null, insert.Document),
            ReplaceOneModel<BsonDocument> replace => (DocumentOf(replace.Filter), replace.Replacement),
            UpdateOneModel<BsonDocument> update => (DocumentOf(update.Filter), ((BsonDocumentUpdateDefinition<BsonDocument>)update.Update).Document),
            _ => ((BsonDocument?)null, DocumentOf(((DeleteOneModel<BsonDocument>)model).Filter)),
        };
        try
        {
            if (EstimateBytes(document, depth: 1) + (filter is null ? 0 : EstimateBytes(filter, depth: 1)) <= MaxDocumentBytes)
                return;
            var bytes = (long)document.ToBytes().Length + (filter?.ToBytes().Length ?? 0);
            if (bytes > MaxDocumentBytes)
                throw new DataException($"The document has {bytes} bytes, more than MongoDB's limit of {MaxDocumentBytes}");
        }
        catch (EncoderFallbackException)
        {
            throw new DataException("The document contains an unpaired surrogate, which is not valid Unicode");
        }
    }

    private static BsonDocument DocumentOf(FilterDefinition<BsonDocument> filter) => ((BsonDocumentFilterDefinition<BsonDocument>)filter).Document;

    // Returns an upper bound.
    private static long EstimateBytes(BsonValue value, int depth)
    {
        long bytes = MaxElementOverhead;
        switch (value.BsonType)
        {
            case BsonType.Document or BsonType.Array when depth > BsonParser.MaxDepth:
                throw new DataException($"The document is nested more than {BsonParser.MaxDepth} levels deep");
            case BsonType.Document:
                var document = (BsonDocument)value;
                for (var index = 0; index < document.ElementCount; index++)
                {
                    var field = document.GetElement(index);
                    bytes += NameBytes(field.Name) + EstimateBytes(field.Value, depth + 1);
                }

                return bytes;
            case BsonType.Array:
                foreach (var item in (BsonArray)value)
                    bytes += EstimateBytes(item, depth + 1);
                return bytes;
            case BsonType.String:
                return bytes + StrictUtf8.GetByteCount(value.AsString);
            case BsonType.Binary:
                return bytes + value.AsBsonBinaryData.Bytes.Length;
            case BsonType.Symbol:
                return bytes + StrictUtf8.GetByteCount(value.AsBsonSymbol.Name);
            case BsonType.RegularExpression:
                return bytes + NameBytes(value.AsBsonRegularExpression.Pattern) + NameBytes(value.AsBsonRegularExpression.Options);
            case BsonType.JavaScript or BsonType.JavaScriptWithScope:
                bytes += StrictUtf8.GetByteCount(((BsonJavaScript)value).Code);
                return value is BsonJavaScriptWithScope code ? bytes + EstimateBytes(code.Scope, depth + 1) : bytes;
            default:
                return bytes;
        }
    }

    private static int NameBytes(string name) =>
        name.Contains('\0', StringComparison.Ordinal)
            ? throw new DataException("A field name or regular expression contains a null character")
            : StrictUtf8.GetByteCount(name);
}
