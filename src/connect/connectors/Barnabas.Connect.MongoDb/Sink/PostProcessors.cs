using Barnabas.Configuration;
using Barnabas.Configuration.JavaText;
using Barnabas.Connect.Config;
using Barnabas.Connect.Data;
using Barnabas.Connect.MongoDb.Documents;
using Barnabas.Protocol.Records;
using MongoDB.Bson;

namespace Barnabas.Connect.MongoDb.Sink;

/// <summary>The steps of <c>post.processor.chain</c>.</summary>
internal static class PostProcessors
{
    private const string Key = "post.processor.chain";
    private const string IdAdder = "DocumentIdAdder";
    private const string ByMapping = "field.renaming.RenameByMapping";
    private const string ByRegExp = "field.renaming.RenameByRegExp";

    private static readonly string[] Supported =
    [
        IdAdder,
        "KafkaMetaAdder",
        "NullFieldValueRemover",
        ByMapping,
        ByRegExp,
        "AllowListKeyProjector",
        "AllowListValueProjector",
        "BlockListKeyProjector",
        "BlockListValueProjector",
        "WhitelistKeyProjector",
        "WhitelistValueProjector",
        "BlacklistKeyProjector",
        "BlacklistValueProjector",
    ];

    public static List<Action<SinkDocument>> Create(ConfigValues values, IdStrategy ids, List<string> warnings)
    {
        if (values.GetString("field.value.transformer") is { Length: > 0 } transformer)
            throw new ConfigException("field.value.transformer", transformer, "Java classes are not supported. Use a transform instead");
        var names = values.GetList(Key).Select(name => MongoConfig.ClassName(Key, name, "sink.processor", Supported)).ToList();
        if (!names.Contains(IdAdder))
            names.Insert(0, IdAdder);

        WarnIfUnused("field.renamer.mapping", ByMapping);
        WarnIfUnused("field.renamer.regexp", ByRegExp);
        if (ids.Name != "PartialKeyStrategy")
            WarnIfUnused("key.projection.list", "KeyProjector");
        if (ids.Name != "PartialValueStrategy")
            WarnIfUnused("value.projection.list", "ValueProjector");
        return names.ConvertAll(name =>
            name switch
            {
                IdAdder => AddId(ids, values.GetBoolean("document.id.strategy.overwrite.existing")),
                "KafkaMetaAdder" => AddKafkaMetadata,
                "NullFieldValueRemover" => OnValue(RemoveNulls),
                ByMapping => Rename(MappingRenamer(values)),
                ByRegExp => Rename(RegexRenamer(values)),
                _ => Project(values, name),
            }
        );

        void WarnIfUnused(string key, string processor)
        {
            if (values.GetString(key) is not ("" or "[]") && !names.Exists(name => name.EndsWith(processor, StringComparison.Ordinal)))
                warnings.Add($"{key} has no effect, because {Key} contains no {processor}.");
        }
    }

    public static void RemoveNulls(BsonDocument document)
    {
        for (var index = document.ElementCount - 1; index >= 0; index--)
        {
            foreach (var nested in document[index].NestedDocuments())
                RemoveNulls(nested);
            if (document[index].IsBsonNull)
                document.RemoveAt(index);
        }
    }

    private static Action<SinkDocument> OnValue(Action<BsonDocument> edit) =>
        document =>
        {
            if (document.Value is { } value)
                edit(value);
        };

    private static Action<SinkDocument> AddId(IdStrategy ids, bool overwrites) =>
        document =>
        {
            if (document.Value is not { } value || (!overwrites && value.Contains(BsonDocuments.Id)))
                return;
            document.GeneratedId = value[BsonDocuments.Id] = ids.Generate(document);
        };

    private static void AddKafkaMetadata(SinkDocument document)
    {
        if (document.Value is not { } value)
            return;
        value["topic-partition-offset"] = IdStrategy.Coordinates(document, '-');
        if (document.Record.Timestamp is { } timestamp)
            value[document.Record.TimestampType == TimestampType.LogAppendTime ? "LOG_APPEND_TIME" : "CREATE_TIME"] = timestamp;
    }

    private static Action<SinkDocument> Project(ConfigValues values, string name)
    {
        var isKey = name.EndsWith("KeyProjector", StringComparison.Ordinal);
        var isAllowList = name.StartsWith("Allow", StringComparison.Ordinal) || name.StartsWith("White", StringComparison.Ordinal);
        var projection = new FieldProjection(values.GetString(isKey ? "key.projection.list" : "value.projection.list"), isAllowList);
        return isKey ? document => document.EditKey(Apply) : OnValue(Apply);

        void Apply(BsonDocument fields) => projection.Apply(fields);
    }

    // A renamer maps a field's path and name to its new name.
    private static Func<string, string, string> MappingRenamer(ConfigValues values)
    {
        var names = new Dictionary<string, string>();
        foreach (var rule in ReadRules(values, "field.renamer.mapping", "oldName", "newName"))
            names[rule[0]] = rule[1];
        return names.GetValueOrDefault;
    }

    private static Func<string, string, string> RegexRenamer(ConfigValues values)
    {
        const string RulesKey = "field.renamer.regexp";
        var rules = ReadRules(values, RulesKey, "regexp", "pattern", "replace")
            .ConvertAll(rule => (Path: JavaRegex.OfSetting(RulesKey, rule[0]), Rename: ReplacerOf(rule[1], rule[2])));
        return (path, name) => rules.Where(rule => rule.Path.Matches(path)).Aggregate(name, (current, rule) => rule.Rename(current));

        static Func<string, string> ReplacerOf(string pattern, string replacement)
        {
            try
            {
                return JavaRegex.OfSetting(RulesKey, pattern).Replacer(replacement, replacesAll: true);
            }
            catch (FormatException error)
            {
                throw new ConfigException(RulesKey, replacement, "Invalid replacement: " + error.Message);
            }
        }
    }

    private static List<string[]> ReadRules(ConfigValues values, string key, params string[] fields) =>
        [
            .. BsonParser
                .ParseArraySetting(key, values.GetString(key))
                .Select(rule =>
                    Array.ConvertAll(fields, name =>
                        (rule.Field(name) as BsonString)?.Value
                        ?? throw new ConfigException(key, values.GetString(key), $"Each entry needs the strings {string.Join(", ", fields)}")
                    )
                ),
        ];

    private static Action<SinkDocument> Rename(Func<string, string, string> renamer) =>
        document =>
        {
            document.EditKey(key => RenameFields(key, "key", renamer));
            if (document.Value is { } value)
                RenameFields(value, "value", renamer);
        };

    // Renamed fields move to the end, as in the original: the order of fields is part of an _id.
    private static void RenameFields(BsonDocument document, string path, Func<string, string, string> renamer)
    {
        var renamed = new List<BsonElement>();
        foreach (var field in document.ToList())
        {
            var name = renamer($"{path}.{field.Name}", field.Name);
            if (field.Value is BsonDocument nested)
                RenameFields(nested, $"{path}.{name}", renamer);
            if (name == field.Name)
                continue;
            document.Remove(field.Name);
            renamed.Add(new BsonElement(name, field.Value));
        }

        foreach (var field in renamed)
        {
            if (document.Contains(field.Name))
                throw new DataException($"Cannot rename a field to {path}.{field.Name}, which already exists");
            document.Add(field);
        }
    }
}
