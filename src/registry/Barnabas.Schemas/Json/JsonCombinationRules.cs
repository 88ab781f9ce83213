namespace Barnabas.Schemas.Json;

/// <summary>The compatibility rules for a pair of shapes of which at least one is an allOf, an anyOf or a oneOf.</summary>
internal sealed class JsonCombinationRules(JsonCompatibility comparison, JsonShape reader, JsonShape writer, JsonLocation at)
{
    // Each constraint of the reader's allOf needs a counterpart in the writer. Each alternative of the writer's union needs one in the reader.
    private bool IsProduct => reader.Kind == "allOf";

    private IReadOnlyList<JsonShape> Needed => (IsProduct ? reader : writer).Branches;

    private IReadOnlyList<JsonShape> Offered => (IsProduct ? writer : reader).Branches;

    public JsonProblem[] Check()
    {
        if (IsProduct && writer.Branches is [var only] && reader.Branches.All(branch => comparison.Compare(branch, only, at).Length == 0))
            return [];
        if (writer.Branches is [var onlyWritten] && !(reader.IsUnion && onlyWritten.IsUnion))
            return comparison.Compare(reader, onlyWritten, at);
        if (reader.Branches is [var onlyRead] && (!writer.IsUnion || reader.Kind == "allOf"))
            return comparison.Compare(onlyRead, writer, at);
        var areAlike = reader.Kind == writer.Kind || (reader.IsUnion && writer.IsUnion && (reader.Kind == "anyOf" || writer.Branches.Count == 1));
        var problems = areAlike ? MatchBranches() : [TypeProblem(reader.IsCombination && writer.IsCombination ? "COMBINED_TYPE_CHANGED" : "TYPE_CHANGED")];
        if (problems.Length == 0)
            return [];
        var wrapsWriter = reader.IsUnion && reader.Branches.Any(branch => comparison.Compare(branch, writer, at).Length == 0);
        return wrapsWriter || (writer.Kind == "allOf" && writer.Branches.Any(branch => comparison.Compare(reader, branch, at).Length == 0)) ? [] : problems;
    }

    private JsonProblem[] MatchBranches()
    {
        if (Needed.Count > Offered.Count)
            return [TypeProblem(IsProduct ? "PRODUCT_TYPE_EXTENDED" : "SUM_TYPE_NARROWED")];
        var owners = new Dictionary<int, int>();
        for (var needed = 0; needed < Needed.Count; needed++)
        {
            if (TryAssign(needed, owners, [], 0))
                continue;
            var closest = CandidatesFor(needed).Where(offered => !owners.ContainsKey(offered) && Offered[offered].Kind == Needed[needed].Kind).Take(1);
            var (side, other) = IsProduct ? ("reader", "writer") : ("writer", "reader");
            return
            [
                new(
                    "COMBINED_TYPE_SUBSCHEMAS_CHANGED",
                    at,
                    $"has a subschema ({Needed[needed]}) in the {side} schema with no compatible one in the {other} schema"
                ),
                .. closest.SelectMany(offered => Compare(needed, offered)),
            ];
        }
        return [];
    }

    // Bipartite matching by augmenting paths: each branch needs its own counterpart.
    private bool TryAssign(int needed, Dictionary<int, int> owners, HashSet<int> visited, int depth)
    {
        foreach (var offered in CandidatesFor(needed))
        {
            comparison.Budget.Spend(1, depth);
            if (visited.Contains(offered) || Compare(needed, offered).Length > 0)
                continue;
            visited.Add(offered);
            if (!owners.TryGetValue(offered, out var owner) || TryAssign(owner, owners, visited, depth + 1))
            {
                owners[offered] = needed;
                return true;
            }
        }
        return false;
    }

    // Starting at the same position makes the usual case, in which the order is unchanged, linear.
    private IEnumerable<int> CandidatesFor(int needed) => Enumerable.Range(needed, Offered.Count).Select(index => index % Offered.Count);

    private JsonProblem[] Compare(int needed, int offered)
    {
        var (read, written) = IsProduct ? (needed, offered) : (offered, needed);
        var location = reader.Schema[reader.Kind] is null ? at : at.Enter(reader.Kind).Enter($"{read}");
        return comparison.Compare(reader.Branches[read], writer.Branches[written], location);
    }

    private JsonProblem TypeProblem(string rule) => JsonCompatibility.TypeProblem(rule, reader, writer, at);
}
