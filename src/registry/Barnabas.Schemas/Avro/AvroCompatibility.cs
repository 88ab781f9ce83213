namespace Barnabas.Schemas.Avro;

/// <summary>Applies Avro's schema resolution rules, with the verdicts and rule names of Java's <c>SchemaCompatibility</c>.</summary>
/// <remarks>Unlike in Java, an invalid default does not count as a default, and only a lenient check lets a number change its scale or unit.</remarks>
internal sealed class AvroCompatibility(bool isLenient)
{
    private const string Lenient = "If all consumers read with the writer's schema, as Connect's sinks do, set the subject's compatibilityPolicy to LENIENT.";

    private readonly Dictionary<(AvroType Reader, AvroType Writer), Problem[]> _results = [];
    private readonly Dictionary<AvroType, ILookup<string, AvroType>> _branchesByName = [];
    private readonly WorkBudget _budget = new("check its compatibility");

    public static IReadOnlyList<Incompatibility> Check(AvroType reader, AvroType writer, bool isLenient) =>
        [.. new AvroCompatibility(isLenient).Compare(reader, writer, new(null, "", 0, null)).Select(problem => problem.ToIncompatibility()).Distinct()];

    private Problem[] Compare(AvroType reader, AvroType writer, Location at)
    {
        _budget.Spend(4, at.Depth);
        // A pair that is still being compared is assumed to be compatible, which ends the recursion.
        if (reader.IsNamed && !_results.TryAdd((reader, writer), []))
            return _results[(reader, writer)];
        _budget.Spend(reader.Fields.Count + reader.Aliases.Count + writer.Symbols.Count, at.Depth);
        Problem[] problems = [.. FindProblems(reader, writer, at).Take(SchemaLimits.MaxIncompatibilities)];
        _budget.Spend(problems.Length, at.Depth);
        if (reader.IsNamed)
            _results[(reader, writer)] = problems;
        return problems;
    }

    private IEnumerable<Problem> FindProblems(AvroType reader, AvroType writer, Location at)
    {
        if (writer.Kind == AvroKind.Union)
            return writer.Branches.SelectMany((branch, index) => Compare(reader, branch, at.Enter($"/{index}")));
        if (reader.Kind == AvroKind.Union)
            return CompareBranches(reader, writer, at);
        if (!CanRead(reader.Kind, writer.Kind))
            return [new("TYPE_MISMATCH", at, () => $"has type {reader} in the reader schema, which cannot read the writer's type {writer}.")];
        if (!isLenient && AvroDecimal.Of(reader)?.Scale - AvroDecimal.Of(writer)?.Scale is not (null or 0))
            return [new("DECIMAL_SCALE_MISMATCH", at, () => $"has another scale in the reader schema, which would change the writer's values. {Lenient}")];
        if (!isLenient && AvroTimes.HaveDifferentUnits(reader, writer))
            return
            [
                new("TIME_UNIT_MISMATCH", at, () => $"is a {reader.LogicalType} in the reader schema, but a {writer.LogicalType} in the writer's. {Lenient}"),
            ];
        if (reader.Kind is AvroKind.Array or AvroKind.Map)
            return Compare(reader.Items, writer.Items, at.Enter(reader.Kind == AvroKind.Array ? "/items" : "/values"));
        return reader.IsNamed ? CompareNamed(reader, writer, at).Concat(reader.Fields.SelectMany(field => CompareField(reader, field, writer, at))) : [];
    }

    private Problem[] CompareBranches(AvroType union, AvroType writer, Location at)
    {
        Problem[] causes = [];
        foreach (var branch in FindCandidates(union, writer))
        {
            _budget.Spend(1 + branch.Aliases.Count, at.Depth);
            if (!CanRead(branch.Kind, writer.Kind) || (branch.IsNamed && !NamesMatch(branch, writer)))
                continue;
            causes = Compare(branch, writer, at);
            if (causes.Length == 0)
                return [];
        }
        return [new("MISSING_UNION_BRANCH", at, () => $"is the union {union} in the reader schema, and no branch can read the writer's {writer}."), .. causes];
    }

    // A union can have thousands of named branches, but only one of each other kind.
    private IEnumerable<AvroType> FindCandidates(AvroType union, AvroType writer)
    {
        const string Unnamed = "";
        if (!_branchesByName.TryGetValue(union, out var branches))
        {
            _branchesByName[union] = branches = union
                .Branches.SelectMany(branch => branch.Aliases.Prepend(branch.IsNamed ? branch.Name : Unnamed), (branch, name) => (name, branch))
                .ToLookup(entry => entry.name, entry => entry.branch);
            _budget.Spend(branches.Sum(group => group.Count()), 0);
        }
        return writer.IsNamed ? branches[writer.Name].Union(branches[writer.FullName]) : branches[Unnamed];
    }

    private static IEnumerable<Problem> CompareNamed(AvroType reader, AvroType writer, Location at)
    {
        if (!NamesMatch(reader, writer))
            yield return new("NAME_MISMATCH", at.Enter("/name"), () =>
                $"has type {reader} in the reader schema, with no alias for the writer's name {writer.FullName}."
            );
        if (reader.Size != writer.Size)
            yield return new("FIXED_SIZE_MISMATCH", at.Enter("/size"), () =>
                $"has {reader.Size} bytes in the reader schema and {writer.Size} in the writer schema."
            );
        var missing = writer.Symbols.Where(symbol => reader.IndexOfSymbol(symbol) < 0);
        if (missing.Any() && (reader.EnumDefault is null || reader.IndexOfSymbol(reader.EnumDefault) < 0))
        {
            yield return new("MISSING_ENUM_SYMBOLS", at.Enter("/symbols"), () =>
                $"has type {reader}, which in the reader schema has no default and lacks [{SchemaJson.Abbreviate(string.Join(", ", missing))}]."
            );
        }
    }

    private Problem[] CompareField(AvroType reader, AvroField field, AvroType writer, Location outer)
    {
        var at = new Location(outer, $"/fields/{field.Position}", outer.Depth + 1, (reader, field));
        _budget.Spend(field.Aliases.Count, at.Depth);
        return field.Aliases.Prepend(field.Name).Select(writer.FindField).OfType<AvroField>().Distinct().ToList() switch
        {
            [] => CheckDefault(field, at),
            [var written] => Compare(field.Type, written.Type, at.Enter("/type")),
            [var first, var second, ..] => [new("AMBIGUOUS_FIELD_ALIAS", at, () => $"matches both '{first.Name}' and '{second.Name}' in the writer schema.")],
        };
    }

    private Problem[] CheckDefault(AvroField field, Location at)
    {
        const string Rule = "READER_FIELD_MISSING_DEFAULT_VALUE";
        if (field.Default is not { } value)
            return [new(Rule, at, () => "has no default value in the reader schema and is missing from the writer schema.")];
        if (AvroDefaults.IsUsable(field.Type, value, _budget))
            return [];
        return [new(Rule, at, () => $"is missing from the writer schema, and its default {SchemaJson.Abbreviate(value)} is not a valid {field.Type}.")];
    }

    private static bool NamesMatch(AvroType reader, AvroType writer) => reader.Name == writer.Name || reader.Aliases.Contains(writer.FullName);

    private static bool CanRead(AvroKind reader, AvroKind writer) =>
        reader switch
        {
            AvroKind.Long or AvroKind.Float or AvroKind.Double => writer >= AvroKind.Int && writer <= reader,
            AvroKind.Bytes or AvroKind.String => writer is AvroKind.Bytes or AvroKind.String,
            _ => reader == writer,
        };

    private sealed record Location(Location? Parent, string Step, int Depth, (AvroType Record, AvroField Field)? Owner)
    {
        public string Pointer => Parent?.Pointer + Step;

        public Location Enter(string step) => new(this, step, Depth + 1, Owner);
    }

    // The text is built on demand, because a problem is discarded if another union branch matches.
    private sealed record Problem(string Rule, Location At, Func<string> Describe)
    {
        public Incompatibility ToIncompatibility()
        {
            var subject = At.Owner is var (record, field) ? $"The field '{field.Name}' of {record.FullName}" : "The top-level value";
            return new(Rule, At.Parent is null ? "/" : At.Pointer, $"{subject} {Describe()}");
        }
    }
}
