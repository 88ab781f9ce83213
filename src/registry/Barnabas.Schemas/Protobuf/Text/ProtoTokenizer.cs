using System.Text;

namespace Barnabas.Schemas.Protobuf;

/// <summary>Splits .proto text into identifiers, numbers, strings and punctuation.</summary>
internal sealed class ProtoTokenizer
{
    private readonly string _text;
    private int _position;

    public ProtoTokenizer(string text)
    {
        _text = text.TrimStart('\uFEFF');
        Take();
    }

    /// <summary>The next token, or an empty string at the end of the text.</summary>
    public string Current { get; private set; } = "";

    public bool IsAtString => Current is ['"' or '\'', ..];

    public static bool IsIdentifier(string text) =>
        text.Length is > 0 and <= ProtoLimits.MaxNameLength && !char.IsAsciiDigit(text[0]) && text.All(IsWordCharacter);

    public string Take()
    {
        var taken = Current;
        _position += taken.Length;
        SkipWhitespaceAndComments();
        Current = _text.Substring(_position, MeasureToken(_text.AsSpan(_position)));
        return taken;
    }

    /// <summary>Returns the token after <see cref="Current"/>.</summary>
    public string Peek()
    {
        var saved = (_position, Current);
        Take();
        var next = Current;
        (_position, Current) = saved;
        return next;
    }

    public bool TryTake(string token)
    {
        if (Current != token)
            return false;
        Take();
        return true;
    }

    public void Expect(string token)
    {
        if (!TryTake(token))
            throw Unexpected($"'{token}'");
    }

    public string TakeIdentifier() => IsIdentifier(Current) ? Take() : throw Unexpected("a name");

    public string TakeQualifiedName()
    {
        var name = new StringBuilder(TryTake(".") ? "." : "").Append(TakeIdentifier());
        while (TryTake("."))
            name.Append('.').Append(TakeIdentifier());
        return name.ToString();
    }

    public int TakeInt32()
    {
        var sign = TryTake("-") ? -1 : 1;
        if (sign * ProtoScalars.ParseInteger(Current) is not { } value || value != (int)value)
            throw Unexpected("a 32-bit integer");
        Take();
        return (int)value;
    }

    /// <summary>Reads a string. Adjacent literals are concatenated.</summary>
    public OptionValue.Quoted TakeString()
    {
        if (!IsAtString)
            throw Unexpected("a string");
        var bytes = new List<byte>();
        for (; IsAtString; Take())
            bytes.AddRange(ProtoStrings.Unescape(Current.AsSpan()[1..^1]) ?? throw Error("the string has an invalid escape sequence"));
        return new(bytes.ToArray());
    }

    public List<T> TakeCommaSeparated<T>(Func<T> takeItem)
    {
        List<T> items = [takeItem()];
        while (TryTake(","))
            items.Add(takeItem());
        return items;
    }

    public void CheckNesting(int depth)
    {
        if (depth > ProtoLimits.MaxNesting)
            throw Error($"the schema is nested more than {ProtoLimits.MaxNesting} levels deep");
    }

    public InvalidSchemaException Unexpected(string expected) =>
        Error($"expected {expected} but found {(Current == "" ? "the end of the file" : $"'{SchemaJson.Abbreviate(Current)}'")}");

    public InvalidSchemaException Error(string problem)
    {
        var before = _text.AsSpan(0, _position);
        return new($"Line {before.Count('\n') + 1}, column {_position - before.LastIndexOf('\n')}: {problem}.");
    }

    private static bool IsWordCharacter(char character) => char.IsAsciiLetterOrDigit(character) || character == '_';

    private void SkipWhitespaceAndComments()
    {
        while (_text.AsSpan(_position) is { IsEmpty: false } rest)
        {
            if (char.IsWhiteSpace(rest[0]))
                _position++;
            else if (rest.StartsWith("//"))
                _position += rest.IndexOf('\n') is >= 0 and var end ? end : rest.Length;
            else if (rest.StartsWith("/*"))
                _position += rest[2..].IndexOf("*/") is >= 0 and var end ? end + 4 : throw Error("the comment is not closed");
            else
                return;
        }
    }

    private int MeasureToken(ReadOnlySpan<char> rest)
    {
        if (rest.IsEmpty)
            return 0;
        if (rest[0] is '"' or '\'')
            return MeasureString(rest);
        var isNumber = rest is [>= '0' and <= '9', ..] or ['.', >= '0' and <= '9', ..];
        if (!isNumber && !IsWordCharacter(rest[0]))
            return rest.Length > 1 && char.IsSurrogatePair(rest[0], rest[1]) ? 2 : 1;
        var length = 1;
        while (length < rest.Length && (IsWordCharacter(rest[length]) || (isNumber && rest.Slice(length - 1, 2) is [_, '.'] or ['e' or 'E', '+' or '-'])))
            length++;
        return length;
    }

    private int MeasureString(ReadOnlySpan<char> rest)
    {
        for (var i = 1; i < rest.Length && rest[i] != '\n'; i++)
        {
            if (rest[i] == '\\')
                i++;
            else if (rest[i] == rest[0])
                return i + 1;
        }
        throw Error("the string is not closed");
    }
}
