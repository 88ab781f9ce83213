using Barnabas.Connect.Data;
using Barnabas.Connect.MongoDb.Documents;
using MongoDB.Bson;
using MongoDB.Driver;

namespace Barnabas.Connect.MongoDb.Sink;

/// <summary>Builds writes from untrusted data. Every filter and update of the sink is built here, so that no field can become an operator.</summary>
internal static class WriteModels
{
    /// <summary>Returns a filter that matches exactly these field values.</summary>
    /// <exception cref="DataException">There are no fields, or a name is empty or an operator.</exception>
    public static BsonDocument Equality(BsonDocument fields)
    {
        if (fields.ElementCount == 0)
            throw new DataException("The record has no fields that identify a document");

        // The server rejects this with an error code that it also uses for its own faults.
        if (fields.Contains(""))
            throw new DataException("The name of a field that identifies the document is empty");
        var filter = new BsonDocument();
        foreach (var field in fields)
            filter.Add(Path(field.Name), Literal(field.Value));
        return filter;
    }

    public static BsonDocument IdEquality(BsonValue id) => new(BsonDocuments.Id, Literal(id));

    /// <summary>Returns the name if it is safe as a path in a filter or an update.</summary>
    public static string Path(string name) =>
        name.StartsWith('$') || (name.Contains(".$", StringComparison.Ordinal) && name.Split('.').Any(IsOperator))
            ? throw new DataException($"The field name {name[..Math.Min(name.Length, 100)]} would be interpreted as an operator")
            : name;

    /// <summary>Returns the document if it is safe as a replacement.</summary>
    public static BsonDocument Replacement(BsonDocument document)
    {
        for (var index = 0; index < document.ElementCount; index++)
        {
            var name = document.GetElement(index).Name;
            if (name.Length == 0)
                throw new DataException("A top-level field name is empty");
            if (name[0] == '$')
                _ = Path(name);
        }

        return document;
    }

    public static ReplaceOneModel<BsonDocument> Replace(BsonDocument filter, BsonDocument document, bool isUpsert = true) =>
        new(filter, Replacement(document)) { IsUpsert = isUpsert };

    /// <summary>Builds an update from a document of operators, whose operands map field paths to values.</summary>
    public static UpdateOneModel<BsonDocument> Update(BsonDocument filter, BsonDocument operators, bool isUpsert)
    {
        foreach (var name in operators.Values.SelectMany(operand => operand.AsBsonDocument.Names))
            _ = Path(name);
        return new(filter, operators) { IsUpsert = isUpsert };
    }

    public static DeleteOneModel<BsonDocument> Delete(BsonDocument filter) => new(filter);

    // Within a path, only the positional operators are special. Other names, such as the $id of a DBRef, are fields.
    private static bool IsOperator(string component) => component is "$" or ['$', '[', ..];

    private static BsonValue Literal(BsonValue value) => value is BsonDocument or BsonRegularExpression ? new BsonDocument("$eq", value) : value;
}
