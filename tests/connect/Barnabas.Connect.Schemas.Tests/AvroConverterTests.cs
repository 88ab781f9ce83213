using Barnabas.Connect.Data;
using Barnabas.Connect.Records;
using Barnabas.Connect.Schemas.Avro;
using Barnabas.Connect.Schemas.Tests.Support;
using Barnabas.Testing;
using Barnabas.Tests.Support.Processes;

namespace Barnabas.Connect.Schemas.Tests;

public sealed class AvroConverterTests() : ConverterTest("AvroConverter", SchemaRegistry.SchemaType.Avro)
{
    private static readonly string[] Latest = ["auto.register.schemas=false", "use.latest.version=true"];

    [Fact]
    public async Task A_decimal_is_rescaled_if_only_Connect_annotations_declare_the_scale()
    {
        const string Annotated = "{'type':'bytes','connect.name':'" + LogicalTypes.Decimal + "','connect.parameters':{'scale':'2'}}";
        const string Registered = "{'type':'record','name':'r','fields':[{'name':'v','type':" + Annotated + "}]}";
        var bytes = await WriteAsAsync(Registered, LogicalTypes.DecimalBuilder(4).Build(), BigDecimal.Parse("12.5000"));
        Assert.Equal("Struct{v=12.50}", $"{await ReadRowAsync(bytes)}");
    }

    [Fact]
    public async Task A_date_is_not_written_as_an_annotated_timestamp()
    {
        const string Registered = "{'type':'record','name':'r','fields':[{'name':'v','type':{'type':'long','connect.name':'" + LogicalTypes.Timestamp + "'}}]}";
        var error = await Assert.ThrowsAsync<DataException>(() => WriteAsAsync(Registered, LogicalTypes.DateSchema, DateTime.UnixEpoch));
        Assert.Contains("cannot be written as", error.Message);
    }

    [Theory]
    [InlineData("'double'", null, "without rounding")]
    [InlineData("{'type':'long','logicalType':'timestamp-millis'}", "io.debezium.time.MicroTimestamp", "as timestamp-millis")]
    public async Task An_integer_that_would_change_is_rejected(string type, string? name, string reason)
    {
        var written = WriteAsAsync(
            "{'type':'record','name':'r','fields':[{'name':'v','type':" + type + "}]}",
            SchemaBuilder.Like(Schema.Int64).Named(name).Build(),
            long.MaxValue
        );
        Assert.Contains(reason, (await Assert.ThrowsAsync<DataException>(() => written)).Message);
    }

    [Theory]
    [InlineData("time-micros")]
    [InlineData("timestamp-nanos")]
    [InlineData("local-timestamp-micros")]
    public async Task A_time_that_is_read_as_int64_retains_its_unit(string type)
    {
        var read = await ReadAsync(await FrameAsync("['null',{'type':'long','logicalType':'" + type + "'}]", [2, 2]));
        Assert.Equal(1L, read.Value);
        Assert.Equal(type, read.Schema!.Parameters["logicalType"]);
    }

    [Fact]
    public async Task Duplicate_map_keys_are_rejected()
    {
        var bytes = await FrameAsync("{'type':'map','values':'int'}", [4, 0, 2, 0, 4, 0]);
        Assert.Contains("same key", (await Assert.ThrowsAsync<DataException>(() => ReadAsync(bytes))).Message);
    }

    [Fact]
    public void A_quoted_scale_is_rejected()
    {
        var schema = Barnabas.Schemas.Avro.AvroSchema.Parse("""{"type":"bytes","logicalType":"decimal","precision":4,"scale":"2"}""", [], validate: false);
        Assert.Throws<DataException>(() => ConfluentDialect.FindScale(schema.Root));
    }

    [Fact]
    public async Task Every_Connect_type_survives_a_round_trip() => AssertSameFields(AllTypes(), await ReadRowAsync(await WriteAsync(AllTypes())));

    [Fact]
    public async Task Fastavro_reads_every_type_and_writes_the_same_bytes()
    {
        const string Script = """
            import fastavro, io, json, sys
            schema, output = fastavro.parse_schema(json.loads(sys.argv[1])), io.BytesIO()
            row = fastavro.schemaless_reader(io.BytesIO(bytes.fromhex(sys.argv[2])), schema)
            fastavro.schemaless_writer(output, schema, row)
            print(row["price"], row["day"], row["time"], row["at"], row["byId"], output.getvalue().hex())
            """;
        var hex = Convert.ToHexStringLower((await WriteAsync(AllTypes())).AsSpan(5));
        var result = await Command.RunAsync(DataTools.Python, ["-c", Script, (await Client.GetLatestAsync("t-value")).Schema.Text, hex]);
        Assert.Equal(["-12.34 1969-12-31 01:00:00 2024-04-22 05:25:00.123000+00:00 [{'key': 1, 'value': 'a'}] " + hex], result.EnsureSuccess().Lines);
    }

    [Fact]
    public async Task The_registered_schema_has_Confluents_annotations_in_order()
    {
        var price = LogicalTypes.DecimalBuilder(2).Optional().Build();
        await WriteAsync(Row(null, ("price", price, null), ("n", SchemaBuilder.Like(Schema.OptionalInt16).Default((short)3).Build(), null)));
        Assert.Equal(
            "{'type':'record','name':'ConnectDefault','namespace':'io.confluent.connect.avro','fields':[{'name':'price','type':['null',{'type':'bytes',"
                + "'scale':2,'precision':64,'connect.version':1,'connect.parameters':{'scale':'2'},'connect.name':'org.apache.kafka.connect.data.Decimal',"
                + "'logicalType':'decimal'}],'default':null},{'name':'n','type':[{'type':'int','connect.default':3,'connect.type':'int16'},'null'],'default':3}]}",
            await LatestSchemaAsync()
        );
    }

    [Fact]
    public async Task Without_metadata_the_schema_has_no_annotations()
    {
        await WriteAsync(AllTypes(), "connect.meta.data=false");
        Assert.DoesNotContain("'connect.", await LatestSchemaAsync());
    }

    [Fact]
    public async Task Top_level_bytes_have_no_length()
    {
        var bytes = await WriteAsync(new SchemaAndValue(Schema.Bytes, new byte[] { 9, 8 }));
        Assert.Equal([0, 0, 0, 0, 1, 9, 8], bytes);
        Assert.Equal(new byte[] { 9, 8 }, (await ReadAsync(bytes)).Value);
    }

    [Fact]
    public async Task A_schemaless_value_survives_a_round_trip()
    {
        var value = new Dictionary<object, object?>
        {
            ["a"] = new List<object?> { 1, 2L, 1.5f, 2.5, null, true, new byte[] { 1 } },
            [3] = "x",
        };
        var read = await ReadAsync(await WriteAsync(new SchemaAndValue(null, value)));
        Assert.Null(read.Schema);
        Assert.Equal(value, read.Value, ConnectValueComparer.Instance);
    }

    [Theory]
    [InlineData(false, false, "new")]
    [InlineData(true, false, "new")]
    [InlineData(false, true, "new")]
    [InlineData(true, true, null)]
    public async Task A_null_becomes_the_default_unless_both_sides_ignore_defaults(bool writer, bool reader, string? expected)
    {
        var bytes = await WriteAsync(
            Row("r", ("s", SchemaBuilder.Like(Schema.OptionalString).Default("new").Build(), null)),
            $"ignore.default.for.nullables={writer}"
        );
        var row = await ReadRowAsync(bytes, $"ignore.default.for.nullables={reader}");
        Assert.Equal(expected, row.Get("s"));
    }

    [Fact]
    public async Task A_latest_schema_without_any_of_the_records_fields_is_rejected()
    {
        await FrameAsync("{'type':'record','name':'r','fields':[{'name':'ID','type':['null','int'],'default':null}]}", []);
        var error = await Assert.ThrowsAsync<DataException>(() => WriteAsync(Row("r", ("id", Schema.Int32, 1)), Latest));
        Assert.Contains("none of the record's fields", error.Message);
    }

    [Fact]
    public async Task A_decimal_that_exceeds_the_registered_precision_is_rejected()
    {
        await FrameAsync("{'type':'bytes','logicalType':'decimal','precision':4,'scale':2}", []);
        Assert.Equal(BigDecimal.Parse("99.99"), (await ReadAsync(await WriteDecimalAsync("99.99"))).Value);
        Assert.Contains("precision 4", (await Assert.ThrowsAsync<DataException>(() => WriteDecimalAsync("-100.00"))).Message);

        Task<byte[]> WriteDecimalAsync(string text) =>
            WriteAsync(new SchemaAndValue(LogicalTypes.DecimalBuilder(2).Build(), BigDecimal.Parse(text)), [.. Latest, "latest.compatibility.strict=false"]);
    }

    [Theory]
    [InlineData(-1, 1)]
    [InlineData(61, 1)]
    [InlineData(60, 2)]
    public async Task The_latest_schema_is_fetched_again_after_its_TTL(int ttl, int expectedId)
    {
        var time = new ManualTimeProvider(DateTimeOffset.UnixEpoch);
        using var converter = new AvroConverter { Time = time };
        converter.Configure(Settings([$"schema.registry.url={Registry.Url}", $"latest.cache.ttl.sec={ttl}", .. Latest]), isKey: false);
        await FrameAsync("'int'", []);
        await converter.FromConnectDataAsync("t", ConnectHeaders.Empty, Schema.Int32, 1, default);
        await FrameAsync("'long'", []);
        time.Advance(TimeSpan.FromSeconds(60));
        Assert.Equal(expectedId, (await converter.FromConnectDataAsync("t", ConnectHeaders.Empty, Schema.Int32, 1, default))![4]);
    }

    [Fact]
    public async Task Invalid_names_are_rejected_or_scrubbed()
    {
        var row = Row("my-db.2024", ("a b", Schema.Int32, 1), ("a-b", Schema.Int32, 2), ("é", Schema.Int32, 3));
        Assert.Contains("scrub.invalid.names=true", (await Assert.ThrowsAsync<DataException>(() => WriteAsync(row))).Message);
        Assert.Equal("Struct{a_b=1,a_b2=2,x_C3_A9=3}", $"{await ReadRowAsync(await WriteAsync(row, "scrub.invalid.names=true"))}");
        Assert.Contains("'name':'x2024','namespace':'my_db'", await LatestSchemaAsync());
    }

    [Fact]
    public async Task Unions_enums_and_fixed_types_are_read_and_written_back()
    {
        const string Text = """
            {'type':'record','name':'shop.R','fields':[
              {'name':'e','type':{'type':'enum','name':'Color','symbols':['RED','BLUE']},'default':'RED'},
              {'name':'u','type':['null','string','Color']},
              {'name':'f','type':{'type':'fixed','name':'Pair','size':2}}]}
            """;
        var bytes = await FrameAsync(Text, [2, 4, 0, 7, 8], "other");
        Assert.StartsWith("Struct{e=BLUE,u=Struct{Color=RED},f=", $"{await ReadRowAsync(bytes)}");
        var row = await ReadRowAsync(bytes, "enhanced.avro.schema.support=true");
        Assert.Equal("RED", ((Struct)row.Get("u")!).Get("shop.Color"));
        Assert.Equal("RED", row.Schema.Fields[0].Schema.DefaultValue);
        Assert.Equal(bytes[5..], (await WriteAsync(row, "enhanced.avro.schema.support=true"))[5..]);
    }

    [Fact]
    public async Task A_default_does_not_replace_null_if_null_is_the_first_branch()
    {
        var record = await FrameAsync("{'type':'record','name':'R','fields':[{'name':'a','type':['null','string'],'default':'null'}]}", [0]);
        Assert.Null((await ReadRowAsync(record)).Get("a"));
    }

    [Fact]
    public async Task The_latest_schema_is_matched_by_name_with_its_own_units_and_defaults()
    {
        const string Text = """
            {'type':'record','name':'Other','fields':[
              {'name':'added','type':'string','default':'x'},
              {'name':'price','type':{'type':'fixed','name':'Money','size':6,'logicalType':'decimal','precision':10,'scale':3}},
              {'name':'at','type':{'type':'long','logicalType':'timestamp-micros'}},
              {'name':'count','aliases':['i8'],'type':['null','long']}]}
            """;
        await FrameAsync(Text, []);
        Assert.Contains("latest.compatibility.strict", (await Assert.ThrowsAsync<DataException>(() => WriteAsync(AllTypes(), Latest))).Message);
        var bytes = await WriteAsync(AllTypes(), [.. Latest, "latest.compatibility.strict=false", "ignore.undeclared.fields=true"]);
        Assert.Equal("Struct{added=x,price=-12.340,at=1713763500123000,count=-128}", $"{await ReadRowAsync(bytes)}");
        Assert.Equal(bytes, await WriteAsync(AllTypes(), Latest[0], "use.schema.id=1", "id.compatibility.strict=false", "ignore.undeclared.fields=true"));
        var error = await Assert.ThrowsAsync<DataException>(() => WriteAsync(Row("r"), [.. Latest, "latest.compatibility.strict=false"]));
        Assert.Equal("price", error.Field);
    }

    [Fact]
    public async Task Recursive_and_exponential_schemas_are_rejected()
    {
        var doubling = Enumerable
            .Range(1, 20)
            .Select(n => $"{{'type':'record','name':'R{n}','fields':[{{'name':'a','type':'R{n - 1}'}},{{'name':'b','type':'R{n - 1}'}}]}}");
        var large = await FrameAsync($"[{{'type':'record','name':'R0','fields':[]}},{string.Join(',', doubling)}]", [0], "large");
        var recursive = await FrameAsync("{'type':'record','name':'Node','fields':[{'name':'next','type':['null','Node']}]}", [0]);
        Assert.Contains("expanded", (await Assert.ThrowsAsync<DataException>(() => ReadAsync(large))).Message);
        Assert.Contains("Node is recursive", (await Assert.ThrowsAsync<DataException>(() => ReadAsync(recursive))).Message);
    }

    [Fact]
    public async Task A_truncated_or_extended_record_is_a_data_error()
    {
        var (bytes, converter) = (await WriteAsync(AllTypes()), Create());
        foreach (var damaged in Enumerable.Range(0, bytes.Length).Select(length => bytes[..length]).Append([.. bytes, 0]))
            await Assert.ThrowsAsync<DataException>(async () => await converter.ToConnectDataAsync("t", ConnectHeaders.Empty, damaged, default));
    }
}
