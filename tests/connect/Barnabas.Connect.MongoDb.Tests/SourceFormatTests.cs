using Barnabas.Connect.Data;
using Barnabas.Connect.MongoDb.Documents;
using Barnabas.Connect.MongoDb.Source;
using Barnabas.Connect.Records;
using static Barnabas.Connect.MongoDb.Tests.Scenario;

namespace Barnabas.Connect.MongoDb.Tests;

/// <summary>The records that the source builds for events, without a server.</summary>
public sealed class SourceFormatTests
{
    private const string DocumentsOnly = "publish.full.document.only=true|";
    private const string Inferred = DocumentsOnly + "output.format.value=schema|output.schema.infer.value=true";

    [Theory]
    [InlineData(
        "DefaultJson",
        "{'o': {'$oid': '636d399b732dbb998fa8d67e'}, 'i': 1, 'l': {'$numberLong': '5'}, 'f': [24.1, 1.0E10], "
            + "'d': {'$date': 1668102600710}, 'm': {'$numberDecimal': '1.10'}, "
            + "'b': {'$binary': 'AQI=', '$type': '00'}, 'r': {'$regex': 'a', '$options': 'i'}, 's': '센서\\n\\u0001'}"
    )]
    [InlineData(
        "ExtendedJson",
        "{'o': {'$oid': '636d399b732dbb998fa8d67e'}, 'i': {'$numberInt': '1'}, 'l': {'$numberLong': '5'}, "
            + "'f': [{'$numberDouble': '24.1'}, {'$numberDouble': '1.0E10'}], 'd': {'$date': {'$numberLong': '1668102600710'}}, 'm': "
            + "{'$numberDecimal': '1.10'}, "
            + "'b': {'$binary': {'base64': 'AQI=', 'subType': '00'}}, 'r': {'$regularExpression': {'pattern': 'a', 'options': 'i'}}, 's': '센서\\n\\u0001'}"
    )]
    [InlineData(
        "SimplifiedJson",
        "{'o': '636d399b732dbb998fa8d67e', 'i': 1, 'l': 5, 'f': [24.1, 1.0E10], 'd': '2022-11-10T17:50:00.71Z', 'm': '1.10', "
            + "'b': 'AQI=', 'r': {'$regularExpression': {'pattern': 'a', 'options': 'i'}}, 's': '센서\\n\\u0001'}"
    )]
    public void Each_JSON_formatter_writes_BSON_types_in_its_expected_format(string formatter, string expected)
    {
        const string Document =
            "{o: ObjectId('636d399b732dbb998fa8d67e'), i: 1, l: NumberLong(5), f: [24.1, 1e10], d: {$date: 1668102600710}, "
            + "m: NumberDecimal('1.10'), b: BinData(0, 'AQI='), r: /a/i, s: '센서\\n\\u0001'}";
        Assert.Equal(expected.Replace('\'', '"'), Format(DocumentsOnly + Formatter + formatter, Document).Value);
    }

    [Theory]
    [InlineData("", "d.c")]
    [InlineData("topic.prefix=p|topic.suffix=s|topic.separator=-", "p-d-c-s")]
    [InlineData("topic.prefix=p|topic.namespace.map={'*': 'all', d: 'db', 'd.c': 'exact'}", "p.exact")]
    [InlineData("topic.namespace.map={'/.*': 'pattern', d: 'db'}", "db.c")]
    [InlineData("topic.namespace.map={'*': 'all', '/d\\\\..*': 'x{sep_coll_sep}{db}'}", "x.c.d")]
    [InlineData("topic.namespace.map={'*': 'all', other: 'db'}", "all")]
    public void Topics_are_named_after_the_namespace(string settings, string expected) => Assert.Equal(expected, Format(settings, "{}").Topic);

    [Fact]
    public void Inferred_schemas_do_not_depend_on_field_order_or_on_the_first_array_element()
    {
        var first = Format(Inferred, "{b: 'x', _id: 1, a: [{p: 24}, {p: 24.5, q: [true]}, {q: []}, null], at: {$date: 5}, m: NumberDecimal('1.5')}");
        var second = Format(Inferred, "{m: NumberDecimal('2.5'), at: {$date: 6}, _id: 2, a: [{q: [false], p: null}, {p: 1.5}], b: null}");
        Assert.Equal(first.ValueSchema, second.ValueSchema);
        Assert.Equal(["_id", "a", "at", "b", "m"], first.ValueSchema!.Fields.Select(field => field.Name));
        var elements = (List<object?>)((Struct)first.Value!).Get("a")!;
        Assert.Equal([24.0, 24.5, null, null], elements.Select(element => (element as Struct)?.Get("p")));
    }

    [Fact]
    public void A_configured_schema_selects_fields_and_rejects_values_that_do_not_fit()
    {
        const string Schemas =
            DocumentsOnly
            + "output.format.value=schema|output.format.key=schema|"
            + "output.schema.key={type: 'record', name: 'k', fields: [{name: 'documentKey._id', type: 'long'}]}|"
            + "output.schema.value={type: 'record', name: 'v', fields: [{name: 'a', type: 'int'}, {name: 'b', type: 'string', default: 'none'}, "
            + "{name: 'c', type: ['null', {type: 'array', items: 'double'}]}]}";
        var record = Format(Schemas, "{a: 1, x: 2}");
        Assert.Equal(("Struct{documentKey._id=1}", "Struct{a=1,b=none}"), (record.Key!.ToString(), record.Value!.ToString()));
        Assert.Contains("Field a", Assert.Throws<DataException>(() => Format(Schemas, "{a: 1.5}")).Message);
    }

    [Theory]
    [InlineData("timestamp-millis", "{$date: 5}", 5L)]
    [InlineData("timestamp-micros", "{$date: -5}", -5000L)]
    [InlineData("local-timestamp-nanos", "{$date: 5}", 5_000_000L)]
    [InlineData("timestamp-micros", "5", 5L)]
    public void A_date_is_converted_to_the_declared_unit_and_a_number_is_unchanged(string logicalType, string value, long expected) =>
        Assert.Equal(expected, FormatTime(logicalType, value));

    [Fact]
    public void A_date_outside_the_range_of_its_unit_is_rejected() =>
        Assert.Contains("outside the range", Assert.Throws<DataException>(() => FormatTime("timestamp-nanos", "{$date: 253402300799000}")).Message);

    [Fact]
    public void The_default_schema_has_documents_as_json_text()
    {
        var value = (Struct)Format("output.format.value=schema", "{a: 1}").Value!;
        Assert.Equal(("{\"a\": 1}", "c"), (value.Get("fullDocument"), ((Struct)value.Get("ns")!).Get("coll")));
    }

    [Theory]
    [InlineData("ObjectId('636d399b732dbb998fa8d67e')")]
    [InlineData("NumberLong(5)")]
    [InlineData("'text'")]
    [InlineData("{a: 1.0, b: {$date: 5}}")]
    public void The_source_offset_of_a_collection_copy_preserves_the_BSON_type_of_the_document_id(string id)
    {
        var position = new SourcePosition(new("_data", "82"), new(new("d", "a.b"), BsonParser.ParseJson(id)));
        Assert.Equal(position, SourcePosition.Parse(position.ToOffset()));
    }

    [Fact]
    public void An_unfinished_copy_offset_from_the_Java_connector_restarts_the_copy() =>
        Assert.Null(SourcePosition.Parse(new Dictionary<string, object?> { ["_id"] = "{\"_id\": 1, \"copyingData\": true}", ["copy"] = "true" }));

    private static object? FormatTime(string logicalType, string value)
    {
        var schema = $$"""{type: 'record', name: 'v', fields: [{name: 't', type: ['null', {type: 'long', logicalType: '{{logicalType}}'}]}]}""";
        return ((Struct)Format($"{DocumentsOnly}output.format.value=schema|output.schema.value={schema}", $"{{t: {value}}}").Value!).Get("t");
    }

    [Theory]
    [InlineData("publish.full.document.only=false", "d.new")]
    [InlineData(DocumentsOnly + "publish.full.document.only.tombstone.on.delete=true", "d.old d.new")]
    [InlineData("publish.full.document.only=true", "")]
    public void A_rename_reaches_the_replicas_of_both_collections(string settings, string topics)
    {
        var change = BsonDocument.Parse("{_id: {_data: '82'}, operationType: 'rename', ns: {db: 'd', coll: 'old'}, to: {db: 'd', coll: 'new'}}");
        var records = new SourceConfig(Settings(settings)).Formatter.FormatRemovals(
            change,
            new Dictionary<string, object?>(),
            new Dictionary<string, object?>()
        );
        Assert.Equal(topics, string.Join(' ', records.Select(record => record.Topic)));
    }

    private static SourceRecord Format(string settings, string document) =>
        new SourceConfig(Settings(settings)).Formatter.Format(
            BsonDocument.Parse(
                $"{{_id: {{_data: '82'}}, operationType: 'insert', ns: {{db: 'd', coll: 'c'}}, documentKey: {{_id: 1}}, fullDocument: {document}}}"
            ),
            partition: new Dictionary<string, object?>(),
            offset: new Dictionary<string, object?>()
        )!;
}
