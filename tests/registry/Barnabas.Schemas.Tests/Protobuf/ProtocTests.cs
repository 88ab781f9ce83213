using System.Text.Json.Nodes;
using Barnabas.Schemas.Protobuf;
using Barnabas.Tests.Support.Processes;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using static Barnabas.Schemas.Tests.Protobuf.Protos;

namespace Barnabas.Schemas.Tests.Protobuf;

/// <summary>Compares parsing, printing and encoding with protoc and with Google's Python library.</summary>
public sealed class ProtocTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("barnabas-protoc-").FullName;

    private static string Protoc => Path.Combine(Path.GetDirectoryName(DataTools.Python)!, "protoc");

    private string Output => Path.Combine(_directory, "output");

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public Task Samples_match_protoc() => CompareAsync(SampleDirectory, ".", minFiles: 4);

    [Fact]
    public Task Well_known_types_match_protoc() => CompareAsync(Path.GetFullPath(Path.Combine(Protoc, "../../include")), "google", minFiles: 11);

    [Fact]
    public async Task Google_APIs_match_protoc() => await CompareAsync(await FindGoogleApisAsync(), "google", minFiles: 50);

    [Fact]
    public async Task Every_google_type_is_built_in_with_the_same_fields()
    {
        var root = await FindGoogleApisAsync();
        var files = ListFiles(root, "google/type");
        Assert.NotEmpty(files);
        foreach (var file in (await CompileAsync(root, files)).Values)
            Assert.Equal(Comparable(file).MessageType, DescriptorWriter.Write(BuiltInImports.Symbols.FindFile(file.Name)!).MessageType);
    }

    [Theory]
    [MemberData(nameof(ProtobufSchemaTests.InvalidSchemas), MemberType = typeof(ProtobufSchemaTests))]
    public async Task Protoc_also_rejects_invalid_schemas(string body, string reason)
    {
        await File.WriteAllTextAsync(Path.Combine(_directory, "a.proto"), "syntax = 'proto3'; " + body);
        var result = await Command.RunAsync(Protoc, ["-I", _directory, "-o", Output, "a.proto"]);
        Assert.True(result.ExitCode == 1, $"protoc does not report: {reason}");
    }

    [Theory]
    [InlineData(
        "proto3",
        """{"i32":-1,"i64":"-9223372036854775808","u64":"18446744073709551615"}""",
        "i32: -1 i64: -9223372036854775808 u64: 18446744073709551615"
    )]
    [InlineData(
        "proto3",
        """{"s32":-2147483648,"f32":4294967295,"ratio":"-Infinity","amount":-0}""",
        "s32: -2147483648 f32: 4294967295 ratio: -inf amount: -0"
    )]
    [InlineData(
        "proto3",
        """{"color":"DARK","perhaps":0,"message":"","packed":[-1,0],"expanded":[0.5]}""",
        "color: DARK maybe: 0 message: '' packed: [-1,0] expanded: 0.5"
    )]
    [InlineData("proto3", """{"byName":{"":"0"},"byFlag":{"true":{}},"map":{"-3":7}}""", "by_name {} by_flag {key: true} map {key: -3 value: 7}")]
    [InlineData("proto3", """{"time":"1969-12-31T23:59:59.001Z","duration":"-0.000001s"}""", "time {seconds: -1 nanos: 1000000} duration {nanos: -1000}")]
    [InlineData("proto2", """{"id":0,"numbers":[1,2],"line":[{"sku":"é"}],"[shop.v2.note]":"n"}""", "id: 0 numbers: [1,2] Line {sku: 'é'} [shop.v2.note]: 'n'")]
    [InlineData(
        "edition2023",
        """{"explicit":0,"id":1,"expanded":[1,2],"packed":[1,2],"child":{"id":2}}""",
        "explicit: 0 id: 1 expanded: [1,2] packed: [1,2] child {id: 2}"
    )]
    public async Task Encoding_matches_protoc(string sample, string json, string textFormat)
    {
        var schema = Parse(ReadSample(sample));
        string[] encode = [Protoc, "-I", SampleDirectory, $"--encode={schema.RecordName}", sample + ".proto"];
        (await Command.RunAsync("sh", ["-c", "\"$@\" > \"$0\"", Output, .. encode], textFormat)).EnsureSuccess();
        byte[] expected = [0, .. await File.ReadAllBytesAsync(Output)];

        Assert.Equal(expected, schema.EncodeFromJson(json, JsonStyle.Standard, null));
        Assert.Equal(json, schema.DecodeToJson(expected, JsonStyle.Standard));
    }

    [Theory]
    [InlineData("proto3")]
    [InlineData("proto2")]
    [InlineData("edition2023")]
    public async Task Random_messages_match_the_Python_library(string sample)
    {
        var schema = Parse(ReadSample(sample));
        await CompileAsync(SampleDirectory, [sample + ".proto"]);
        foreach (var seed in FuzzSeeds.From(1))
        {
            TestContext.Current.TestOutputHelper!.WriteLine($"Seed {seed}");
            var result = await Command.RunAsync(
                DataTools.Python,
                [Path.Combine(SampleDirectory, "random_messages.py"), Output, schema.RecordName!, $"{seed}", "500"]
            );
            Assert.Equal(500, result.EnsureSuccess().Lines.Length);
            foreach (var parts in result.Lines.Select(line => line.Split(' ', 2)))
            {
                var (payload, json) = (Convert.FromHexString("00" + parts[0]), parts[1]);
                var decoded = schema.DecodeToJson(payload, JsonStyle.Standard);
                Assert.True(JsonNode.DeepEquals(JsonNode.Parse(json), JsonNode.Parse(decoded)), $"{json}\n{decoded}");
                Assert.Equal(payload, schema.EncodeFromJson(json, JsonStyle.Standard, null));
                Assert.Equal(payload, schema.EncodeFromJson(schema.DecodeToJson(payload, JsonStyle.Readable), JsonStyle.Readable, null));
            }
        }
    }

    private async Task CompareAsync(string root, string subdirectory, int minFiles)
    {
        var names = ListFiles(root, subdirectory);
        Assert.InRange(names.Length, minFiles, int.MaxValue);
        var references = names.Select(name => new ResolvedReference(name, File.ReadAllText(Path.Combine(root, name)))).ToArray();
        var compiled = await CompileAsync(root, names);
        var schemas = references.ToDictionary(file => file.Name, file => Parse(file.Text, references));
        foreach (var (name, schema) in schemas)
        {
            var (expected, actual) = (Comparable(compiled[name]), Comparable(schema.Descriptor()));
            Assert.Equal(expected.ToString(), actual.ToString());
            // ToString omits custom options. Their bytes can differ, because protoc does not merge the parts of an option.
            Assert.Equal(schema.NormalizedText, Normalize(schema.Descriptor()));
            Assert.Equal(schema.NormalizedText, Normalize(compiled[name]));
            Assert.Equal(schema.CanonicalText, Parse(schema.CanonicalText, references).CanonicalText);
        }

        await RecompileAsync(schema => schema.CanonicalText);
        await RecompileAsync(schema => schema.NormalizedText);

        string Normalize(FileDescriptorProto file) => Parse(file.ToByteString().ToBase64(), references).NormalizedText;

        async Task RecompileAsync(Func<ProtobufSchema, string> print)
        {
            foreach (var (name, schema) in schemas)
            {
                Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(_directory, name))!);
                await File.WriteAllTextAsync(Path.Combine(_directory, name), print(schema));
            }
            var recompiled = await CompileAsync(_directory, names);
            Assert.All(names, name => Assert.Equal(schemas[name].NormalizedText, Normalize(recompiled[name])));
        }
    }

    private async Task<Dictionary<string, FileDescriptorProto>> CompileAsync(string root, string[] names)
    {
        (await Command.RunAsync(Protoc, ["-I", root, "-o", Output, "--include_imports", "--retain_options", .. names])).EnsureSuccess();
        return FileDescriptorSet.Parser.ParseFrom(await File.ReadAllBytesAsync(Output)).File.ToDictionary(file => file.Name);
    }

    private static async Task<string> FindGoogleApisAsync() =>
        (await Command.RunAsync(DataTools.Python, ["-c", "import site; print(site.getsitepackages()[0])"])).EnsureSuccess().Lines[0];

    private static string[] ListFiles(string root, string subdirectory) =>
        [.. Directory.GetFiles(Path.Combine(root, subdirectory), "*.proto", SearchOption.AllDirectories).Select(path => Path.GetRelativePath(root, path))];

    // Removes the intended differences: the file name, empty method options, default JSON names and the position of map entries.
    private static FileDescriptorProto Comparable(FileDescriptorProto original)
    {
        var file = original.Clone();
        file.ClearName();
        foreach (var method in file.Service.SelectMany(service => service.Method))
            method.Options ??= new();
        Visit(file.MessageType, file.Extension);
        return file;

        static void Visit(IEnumerable<DescriptorProto> messages, IEnumerable<FieldDescriptorProto> fields)
        {
            foreach (var field in fields.Where(field => field.JsonName == ProtoField.ToCamelCase(field.Name)))
                field.ClearJsonName();
            foreach (var message in messages)
            {
                var nested = message.NestedType.OrderBy(type => type.Options?.MapEntry == true).ToList();
                message.NestedType.Clear();
                message.NestedType.AddRange(nested);
                Visit(nested, message.Field.Concat(message.Extension));
            }
        }
    }
}
