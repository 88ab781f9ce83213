using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Barnabas.Cli.Verbs.Admin.Apply.Files;

/// <summary>Builds values from the events of the YAML parser. The library's own tree limits neither nesting nor aliases.</summary>
internal sealed class YamlReader
{
    private const int MaxDepth = 16;
    private const int MaxValues = 2_000_000;

    private readonly Dictionary<AnchorName, (YamlValue Value, int Size)> _anchors = [];
    private readonly Parser _parser;
    private readonly string _file;
    private int _size;

    private YamlReader(string file, string text) => (_file, _parser) = (file, new Parser(new StringReader(text)));

    private int Line => (int)(_parser.Current?.Start.Line ?? 1);

    /// <summary>Returns the documents of a file.</summary>
    /// <exception cref="DefinitionException">The text is malformed or exceeds a limit.</exception>
    public static List<YamlValue> Read(string file, string text)
    {
        var reader = new YamlReader(file, text);
        try
        {
            return reader.ReadDocuments();
        }
        // The scanner reports some unclosed brackets as an invalid operation.
        catch (Exception error) when (error is YamlException or InvalidOperationException)
        {
            var line = error is YamlException syntax ? (int)syntax.Start.Line : reader.Line;
            var hint = text.Split('\n').Skip(line - 1).Take(2).Any(near => near.Contains('\t', StringComparison.Ordinal))
                ? "Indent with spaces, not with tabs."
                : "Check the indentation, and quote a value that starts with a symbol such as * or contains a colon and a space.";
            throw new Place(file, line).Error($"Invalid YAML. {(error is YamlException ? error.Message.TrimEnd('.') + ". " : "")}{hint}");
        }
    }

    private List<YamlValue> ReadDocuments()
    {
        var documents = new List<YamlValue>();
        _parser.Consume<StreamStart>();
        while (_parser.TryConsume<DocumentStart>(out _))
        {
            documents.Add(ReadValue(new(_file, Line), 0));
            _parser.Consume<DocumentEnd>();
        }
        _parser.Consume<StreamEnd>();
        return documents;
    }

    private YamlValue ReadValue(Place place, int depth)
    {
        if (depth > MaxDepth)
            throw place.Error($"Values are nested more than {MaxDepth} levels deep.");
        if (_parser.TryConsume<AnchorAlias>(out var alias))
        {
            if (!_anchors.TryGetValue(alias.Value, out var target))
                throw place.Error("The alias has no earlier anchor in this file. Quote a value that starts with *.");
            Count(target.Size, place);
            return target.Value with { Place = place };
        }

        var (start, before) = (_parser.Consume<NodeEvent>(), _size);
        Count(1, place);
        if (!start.Tag.IsEmpty && !start.Tag.Value.StartsWith("tag:yaml.org,2002:", StringComparison.Ordinal))
            throw place.Error("Tags are not supported. Quote a value that starts with !.");
        var value = start switch
        {
            Scalar scalar => new YamlValue(place) { Scalar = scalar.Value, IsQuoted = scalar.Style != ScalarStyle.Plain },
            SequenceStart => new YamlValue(place) { Sequence = ReadItems(place, depth) },
            _ => new YamlValue(place) { Mapping = ReadMembers(place, depth) },
        };
        if (!start.Anchor.IsEmpty)
            _anchors[start.Anchor] = (value, _size - before);
        return value;
    }

    private List<YamlValue> ReadItems(Place place, int depth)
    {
        var items = new List<YamlValue>();
        while (!_parser.TryConsume<SequenceEnd>(out _))
            items.Add(ReadValue(place with { Line = Line }, depth + 1));
        return items;
    }

    private OrderedDictionary<string, YamlValue> ReadMembers(Place place, int depth)
    {
        var (members, merged) = (new OrderedDictionary<string, YamlValue>(), new List<YamlValue>());
        while (!_parser.TryConsume<MappingEnd>(out _))
        {
            var key = ReadValue(place with { Line = Line }, depth + 1);
            var name = key.Scalar ?? throw key.Place.Error("A key must be text. Quote a value that starts with [ or {.");
            var value = ReadValue(key.Place with { Key = place.Key.Length == 0 ? name : $"{place.Key}.{name}" }, depth + 1);
            if (name == "<<" && !key.IsQuoted)
                merged.AddRange(value.OneOrMore);
            else if (!members.TryAdd(name, value))
                throw value.Place.Error($"The key is already defined in line {members[name].Place.Line}.");
        }
        foreach (var (name, value) in merged.SelectMany(defaults => defaults.Members))
            members.TryAdd(name, value);
        return members;
    }

    private void Count(int values, Place place)
    {
        if ((_size += values) > MaxValues)
            throw place.Error($"The file has more than {MaxValues} values, including those of its aliases.");
    }
}
