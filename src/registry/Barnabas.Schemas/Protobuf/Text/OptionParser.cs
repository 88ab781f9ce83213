namespace Barnabas.Schemas.Protobuf;

/// <summary>Parses options, whose message values use Protobuf's text format.</summary>
internal sealed class OptionParser(ProtoTokenizer tokens)
{
    private int _parts;

    /// <summary>Parses an <c>option</c> statement or an empty statement, if one is next.</summary>
    public bool TryParseStatement(ProtoElement element)
    {
        if (!tokens.TryTake("option"))
            return tokens.TryTake(";");
        element.Options.Add(ParseOption());
        tokens.Expect(";");
        return true;
    }

    /// <summary>Parses options in square brackets, if there are any.</summary>
    public void ParseBracketed(ProtoElement element)
    {
        if (!tokens.TryTake("["))
            return;
        element.Options.AddRange(tokens.TakeCommaSeparated(ParseOption));
        tokens.Expect("]");
    }

    private ProtoOption ParseOption()
    {
        List<string> path = [ParseName("(", ")")];
        while (tokens.TryTake("."))
            path.Add(ParseName("(", ")"));
        tokens.Expect("=");
        return new([.. path], ParseValueOrList(path.Count));
    }

    private string ParseName(string open, string close)
    {
        CountPart();
        if (!tokens.TryTake(open))
            return tokens.TakeIdentifier();
        var name = tokens.TakeQualifiedName();
        if (tokens.TryTake("/"))
            name += "/" + tokens.TakeQualifiedName();
        tokens.Expect(close);
        return $"({name})";
    }

    private OptionValue ParseValueOrList(int depth)
    {
        tokens.CheckNesting(depth);
        if (!tokens.TryTake("["))
            return ParseValue(depth);
        var items = tokens.Current == "]" ? [] : tokens.TakeCommaSeparated(() => ParseValue(depth));
        tokens.Expect("]");
        return new OptionValue.Sequence(items);
    }

    private OptionValue ParseValue(int depth)
    {
        CountPart();
        if (tokens.IsAtString)
            return tokens.TakeString();
        if (tokens.Current is "{" or "<")
            return ParseAggregate(tokens.Take() == "{" ? "}" : ">", depth);
        var sign = tokens.TryTake("-") ? "-" : "";
        var text = tokens.Current;
        if (!ProtoTokenizer.IsIdentifier(text) && ProtoScalars.ParseInteger(text) is null && ProtoScalars.ParseDouble(text) is null)
            throw tokens.Unexpected("a value");
        return new OptionValue.Literal(sign + tokens.Take());
    }

    private OptionValue.Aggregate ParseAggregate(string close, int depth)
    {
        var fields = new List<ProtoOption>();
        while (!tokens.TryTake(close))
        {
            var name = ParseName("[", "]");
            if (tokens.Current is not ("{" or "<" or "["))
                tokens.Expect(":");
            fields.Add(new([name], ParseValueOrList(depth + 1)));
            if (tokens.Current is "," or ";")
                tokens.Take();
        }
        return new(fields);
    }

    private void CountPart()
    {
        if (++_parts > ProtoLimits.MaxOptionParts)
            throw tokens.Error($"the options have more than {ProtoLimits.MaxOptionParts} names and values");
    }
}
