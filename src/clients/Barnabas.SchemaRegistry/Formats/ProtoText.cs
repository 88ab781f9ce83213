using System.Buffers;

namespace Barnabas.SchemaRegistry.Formats;

/// <summary>Finds the message declarations in .proto text. Skips everything else, so it works with any Protobuf edition.</summary>
internal sealed class ProtoText(string text)
{
    private static readonly SearchValues<char> s_nameCharacters = SearchValues.Create("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_.");

    private int _at;

    /// <summary>
    /// Reports each message, in the order of the text, with two index paths: one that counts only messages, and one that also counts the entry types that
    /// protoc generates for map fields.
    /// </summary>
    /// <returns>Whether the text has a map field.</returns>
    public bool ReadMessages(Action<string, int[], int[]> found)
    {
        var hasMaps = false;
        var open = new Stack<Scope>([new("", [], [])]);
        var statement = new List<string>();
        while (Next() is { Length: > 0 } token)
        {
            if (token == "<" && statement is ["map"])
            {
                open.Peek().Maps++;
                hasMaps = true;
            }
            else if (token == "{")
            {
                if (open.Count > MessageIndexes.MaxDepth)
                    throw new InvalidDataException("the registry's schema is nested too deeply");
                var outer = open.Peek();
                if (outer.Prefix is not null && statement is [.., "message", var name])
                {
                    var inner = new Scope($"{outer.Prefix}{name}.", [.. outer.Path, outer.Messages], [.. outer.PathWithMaps, outer.Messages + outer.Maps]);
                    outer.Messages++;
                    found(outer.Prefix + name, inner.Path, inner.PathWithMaps);
                    open.Push(inner);
                }
                else
                {
                    open.Push(new(null, [], []));
                }
            }
            else if (token == "}")
            {
                open.Pop();
                if (open.Count == 0)
                    throw new InvalidDataException("the registry's schema has an unmatched closing brace");
            }

            if (token is "{" or "}" or ";")
                statement.Clear();
            else if (statement.Count < 3)
                statement.Add(token);
        }
        return hasMaps;
    }

    private string Next()
    {
        while (_at < text.Length)
        {
            var rest = text.AsSpan(_at);
            if (char.IsWhiteSpace(rest[0]))
                _at++;
            else if (rest.StartsWith("//"))
                SkipPast("\n", 2);
            else if (rest.StartsWith("/*"))
                SkipPast("*/", 2);
            else
                return Take(LengthOf(rest));
        }
        return "";
    }

    private string Take(int length)
    {
        _at += length;
        return text[(_at - length).._at];
    }

    private void SkipPast(string end, int from)
    {
        var found = text.IndexOf(end, _at + from, StringComparison.Ordinal);
        _at = found < 0 ? text.Length : found + end.Length;
    }

    private static int LengthOf(ReadOnlySpan<char> rest)
    {
        if (rest[0] is '"' or '\'')
            return LengthOfString(rest);
        var name = rest.IndexOfAnyExcept(s_nameCharacters);
        return name switch
        {
            < 0 => rest.Length,
            0 => 1,
            _ => name,
        };
    }

    private static int LengthOfString(ReadOnlySpan<char> rest)
    {
        for (var i = 1; i < rest.Length; i++)
        {
            if (rest[i] == '\\')
                i++;
            else if (rest[i] == rest[0])
                return i + 1;
        }
        return rest.Length;
    }

    /// <summary>
    /// A brace-delimited block that is being parsed, with the number of messages and map fields found in it so far. The prefix is null if the block cannot
    /// contain messages.
    /// </summary>
    private sealed record Scope(string? Prefix, int[] Path, int[] PathWithMaps)
    {
        public int Messages { get; set; }

        public int Maps { get; set; }
    }
}
