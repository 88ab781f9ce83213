using Barnabas.Connect.MongoDb.Documents;
using MongoDB.Bson;

namespace Barnabas.Connect.MongoDb.Sink;

/// <summary>
/// Keeps or removes the fields of a comma-separated list of dotted paths. <c>*</c> matches one level, <c>**</c> all levels, and <c>name*</c> a prefix. As in
/// MongoDB's Kafka connector, allowing <c>a</c> keeps none of the fields nested in it; <c>a.**</c> does.
/// </summary>
internal sealed class FieldProjection(string list, bool isAllowList)
{
    private readonly string[][] _paths =
    [
        .. list.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries).Select(path => path.Split('.')),
    ];

    /// <returns>The first listed path that was kept without any of its nested fields, or null.</returns>
    public string? Apply(BsonDocument document)
    {
        if (isAllowList)
            return Allow(document, _paths, level: 0);
        Array.ForEach(_paths, path => Block(document, path));
        return null;
    }

    private static bool IsPrefix(string pattern) => pattern is [not '*', .., '*'];

    private static bool Matches(string pattern, string name) =>
        pattern == name || pattern is "*" or "**" || (IsPrefix(pattern) && name.AsSpan().StartsWith(pattern.AsSpan()[..^1]));

    private static string? Allow(BsonDocument document, string[][] paths, int level)
    {
        if (Array.Exists(paths, path => path.Length > level && path[level] == "**"))
            return null;
        string? emptied = null;
        for (var index = 0; index < document.ElementCount; index++)
        {
            var field = document.GetElement(index);
            var matching = Array.FindAll(paths, path => path.Length > level && Matches(path[level], field.Name));
            if (matching.Length == 0)
                document.RemoveAt(index--);
            if (matching.Length == 0 || Array.Exists(matching, path => path.Length == level + 1 && IsPrefix(path[level])))
                continue;
            foreach (var nested in field.Value.NestedDocuments())
            {
                if (nested.ElementCount > 0 && Array.TrueForAll(matching, path => path.Length == level + 1))
                    emptied ??= string.Join('.', matching[0]);
                var below = Allow(nested, matching, level + 1);
                emptied ??= below;
            }
        }

        return emptied;
    }

    private static void Block(BsonDocument document, ReadOnlySpan<string> path)
    {
        for (var index = document.ElementCount - 1; index >= 0; index--)
        {
            var field = document.GetElement(index);
            if (!Matches(path[0], field.Name))
                continue;
            var isRemoved = path[0] switch
            {
                "**" => true,
                "*" => !field.Value.IsBsonDocument,
                _ => path.Length == 1,
            };
            if (isRemoved)
                document.RemoveAt(index);
            else if (path.Length > 1)
                foreach (var nested in field.Value.NestedDocuments())
                    Block(nested, path[1..]);
        }
    }
}
