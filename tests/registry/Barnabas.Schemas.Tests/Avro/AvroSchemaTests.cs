using Barnabas.SchemaRegistry;
using static Barnabas.Schemas.Tests.TestSchemas;

namespace Barnabas.Schemas.Tests.Avro;

public sealed class AvroSchemaTests
{
    [Theory]
    [InlineData("{'type':'string'}", "'string'")]
    [InlineData("/* comment */ ['null', {'x':1e3,'type':'int'}]", "['null',{'type':'int','x':1000.0}]")]
    [InlineData("{'aliases':['a.G','.H'],'size':1,'name':'a.F','type':'fixed'}", "{'type':'fixed','name':'F','namespace':'a','size':1,'aliases':['G','.H']}")]
    public void Canonical_text_has_a_fixed_layout(string text, string expected) => Assert.Equal(Quoted(expected), ParseAvro(text).CanonicalText);

    [Fact]
    public void Normalization_sorts_custom_attributes() =>
        Assert.Equal(Quoted("{'type':'int','a':{'x':1,'y':2},'b':1}"), ParseAvro("{'b':1,'type':'int','a':{'y':2,'x':1}}").NormalizedText);

    [Theory]
    [InlineData("{'name':'a','type':'int','default':'x'}", "Invalid default for field 'a' of record R")]
    [InlineData("{'name':'a','type':'Other'}", "'Other' is not defined")]
    [InlineData("{'name':'a','type':'array','items':'int'}", "must be written as an object")]
    [InlineData("{'name':'a','type':['int','int']}", "Duplicate type 'int' in a union (field 'a' of record R)")]
    [InlineData("{'name':'a','type':'int'},{'name':'a','type':'int'}", "Duplicate field")]
    [InlineData("{'name':'a-b','type':'int'}", "The name 'a-b'")]
    [InlineData("{'name':'\\ud800','type':'int'}", "not valid JSON")]
    [InlineData("{'name':'a','type':'R','default':{}}", "the enclosing record R")]
    [InlineData("{'name':'b','type':'int'},{'name':'a','type':['R',{'type':'map','values':'int'}],'default':{}}", "the enclosing record R")]
    [InlineData("{'name':'a','type':['null',{'type':'record','name':'N','fields':[{'name':'b','type':'R','default':{'a':null}}]}]}", "the enclosing record R")]
    [InlineData("{'name':'a','type':{'type':'record','name':'n.R','fields':[{'name':'b','type':'.R'}]}}", "hidden by 'n.R'")]
    public void Invalid_schema_is_rejected_with_the_reason(string fields, string expected) =>
        Assert.Contains(expected, Assert.Throws<InvalidSchemaException>(() => ParseAvro(AvroRecord("R", fields))).Message);

    [Fact]
    public void Stored_schema_may_have_invalid_names_and_defaults()
    {
        var text = Quoted(AvroRecord("R", "{'name':'a-b','type':'string','default':null}"));
        Assert.Equal(text, SchemaParser.Parse(SchemaType.Avro, text, [], validate: false).CanonicalText);
    }

    [Fact]
    public void Default_may_match_a_branch_before_the_enclosing_record()
    {
        var text = AvroRecord("R", "{'name':'a','type':[{'type':'map','values':'int'},'R'],'default':{}}");
        Assert.Equal(Quoted(text), ParseAvro(text).CanonicalText);
    }

    [Fact]
    public void Infinite_default_of_a_stored_schema_reaches_the_depth_limit()
    {
        var reader = SchemaParser.Parse(SchemaType.Avro, Quoted(AvroRecord("R", "{'name':'a','type':'R','default':{}}")), [], validate: false);
        var error = Assert.Throws<InvalidSchemaException>(() => reader.CheckCanRead(ParseAvro(AvroRecord("R", "")), lenient: false));
        Assert.Contains("nested too deeply", error.Message);
    }

    [Fact]
    public void Referenced_type_is_printed_by_name_unless_the_format_is_resolved()
    {
        var schema = ParseAvro("['null','A']", new ResolvedReference("A", AvroRecord("A", "")));
        Assert.Equal(Quoted("['null','A']"), schema.CanonicalText);
        Assert.Equal(Quoted($"['null',{AvroRecord("A", "")}]"), schema.Format("resolved"));
    }

    [Fact]
    public void Incompatibility_inside_a_union_names_the_field()
    {
        var reader = ParseAvro($"['null',{AvroRecord("Order", "{'name':'total','type':'int'}")}]");
        var problems = reader.CheckCanRead(ParseAvro(AvroRecord("Order", "")), lenient: false);
        Assert.Equal(["MISSING_UNION_BRANCH", "READER_FIELD_MISSING_DEFAULT_VALUE"], problems.Select(problem => problem.Rule));
        Assert.StartsWith("The field 'total' of Order has no default value", problems[1].Description);
    }

    [Theory]
    [InlineData("'int'", "1", "null")]
    [InlineData("'int'", "2147483647", "2147483648")]
    [InlineData("'bytes'", "'\\u00ff'", "'\\u0100'")]
    [InlineData("['null','int']", "1", "'null'")]
    [InlineData("{'type':'enum','name':'E','symbols':['A'],'default':'A'}", "'A'", "'B'")]
    [InlineData("{'type':'fixed','name':'F','size':2}", "'ab'", "'a'")]
    [InlineData("{'type':'array','items':{'type':'enum','name':'E','symbols':['A']}}", "['A']", "['A','B']")]
    [InlineData("{'type':'map','values':'long'}", "{'a':1}", "{'a':'1'}")]
    [InlineData("{'type':'record','name':'N','fields':[{'name':'n','type':'int'}]}", "{'n':1}", "{}")]
    [InlineData("{'type':'record','name':'N','fields':[{'name':'n','type':'int','default':null}]}", "{'n':1}", "{}")]
    public void Only_a_valid_default_replaces_a_missing_field(string type, string valid, string invalid)
    {
        var without = ParseAvro(AvroRecord("R", ""));
        Assert.Empty(With(valid).CheckCanRead(without, lenient: false));
        Assert.Contains("is not a valid", Assert.Single(With(invalid).CheckCanRead(without, lenient: false)).Description);
        Assert.Empty(With(invalid).CheckCanRead(With(invalid), lenient: false));

        ParsedSchema With(string value) =>
            SchemaParser.Parse(SchemaType.Avro, Quoted(AvroRecord("R", $"{{'name':'a','type':{type},'default':{value}}}")), [], validate: false);
    }

    [Theory]
    [InlineData("'bytes','logicalType':'decimal','precision':9,'scale':2", "'bytes','logicalType':'decimal','precision':9,'scale':3", "DECIMAL_SCALE_MISMATCH")]
    [InlineData("'bytes','logicalType':'decimal','precision':9,'scale':2", "'bytes','logicalType':'decimal','precision':12,'scale':2", null)]
    [InlineData("'long','logicalType':'timestamp-millis'", "'long','logicalType':'timestamp-micros'", "TIME_UNIT_MISMATCH")]
    [InlineData("'int','logicalType':'date'", "'long','logicalType':'timestamp-millis'", "TIME_UNIT_MISMATCH")]
    [InlineData("'long'", "'long','logicalType':'timestamp-millis'", null)]
    public void A_number_keeps_its_scale_and_unit_unless_the_policy_is_lenient(string before, string after, string? rule)
    {
        var (writer, reader) = (ParseAvro($"{{'type':{before}}}"), ParseAvro($"['null',{{'type':{after}}}]"));
        Assert.Equal(rule, reader.CheckCanRead(writer, lenient: false).Select(problem => problem.Rule).LastOrDefault());
        Assert.Empty(reader.CheckCanRead(writer, lenient: true));
    }

    [Fact]
    public void Large_union_can_be_reordered()
    {
        var (ascending, descending) = (Join(3000, i => AvroRecord($"R{i}", "")), Join(3000, i => AvroRecord($"R{2999 - i}", "")));
        Assert.Empty(ParseAvro($"[{ascending}]").CheckCanRead(ParseAvro($"[{descending}]"), lenient: false));
    }

    [Fact]
    public void Field_aliases_must_match_only_one_writer_field()
    {
        var reader = ParseAvro(AvroRecord("R", "{'name':'a','type':'int','aliases':['a','b']}"));
        var writer = ParseAvro(AvroRecord("R", "{'name':'a','type':'int'},{'name':'b','type':'int'}"));
        Assert.Empty(reader.CheckCanRead(reader, lenient: false));
        Assert.Equal("AMBIGUOUS_FIELD_ALIAS", Assert.Single(reader.CheckCanRead(writer, lenient: false)).Rule);
    }

    [Fact]
    public void Oversized_schemas_are_rejected()
    {
        Assert.Throws<InvalidSchemaException>(() => ParseAvro(Repeat("{'type':'array','items':", 5000) + "'int'" + Repeat("}", 5000)));
        Assert.Throws<InvalidSchemaException>(() => ParseAvro("'int'" + Repeat(" ", SchemaLimits.MaxTextLength)));
        Assert.Throws<InvalidSchemaException>(() => ParseAvro(AvroRecord(Repeat("a.", 1000) + "R", "")));
    }

    [Fact]
    public void Long_chain_of_named_types_does_not_overflow_the_stack()
    {
        var schema = Chain(5000, "null");
        Assert.Throws<InvalidSchemaException>(() => schema.CheckCanRead(schema, lenient: false));
        Assert.Throws<InvalidSchemaException>(() => schema.Format("resolved"));
        Assert.Throws<InvalidDataException>(() => schema.DecodeToJson(default, JsonStyle.Standard));
    }

    [Fact]
    public void Exponentially_large_type_takes_bounded_work()
    {
        var schema = Chain(60, "null");
        Assert.Empty(schema.CheckCanRead(schema, lenient: false));
        Assert.Equal(2, schema.CheckCanRead(Chain(60, "int"), lenient: false).Count);
        Assert.Throws<InvalidDataException>(() => schema.DecodeToJson(default, JsonStyle.Standard));
    }

    // Each record contains the previous one twice.
    private static ParsedSchema Chain(int length, string leaf)
    {
        var records = Join(length, i => AvroRecord($"R{i}", Join(2, field => $"{{'name':'f{field}','type':'{(i == 0 ? leaf : $"R{i - 1}")}'}}")));
        return ParseAvro($"'R{length - 1}'", new ResolvedReference("chain", $"[{records}]"));
    }
}
