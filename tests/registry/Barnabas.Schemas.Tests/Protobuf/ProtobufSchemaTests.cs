using System.Text;
using Barnabas.Schemas.Protobuf;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using static Barnabas.Schemas.Tests.Protobuf.Protos;

namespace Barnabas.Schemas.Tests.Protobuf;

public sealed class ProtobufSchemaTests
{
    public static TheoryData<string, string> InvalidSchemas =>
        new()
        {
            { "\nmessage M { int32 a = 1 }", "Line 2, column 25: expected ';' but found '}'" },
            { "message M {", "expected '}'" },
            { "/* open", "comment is not closed" },
            { "option java_package = 'a", "string is not closed" },
            { "option java_package = '\\q';", "invalid escape" },
            { "option java_package = 1;", "invalid value for the option java_package" },
            { "package a; package b;", "found 'package'" },
            { "import 'missing.proto';", "neither built in nor the name of a reference" },
            { "message M {} enum M { A = 0; }", "'M' is defined twice" },
            { "message M { X a = 1; }", "'M.a' refers to the undefined type 'X'" },
            { "message M { google.protobuf.Empty a = 1; }", "does not import \"google/protobuf/empty.proto\"" },
            { "message M { int32 a = 1; oneof k { int32 b = 1; } }", "'M.b' has the number 1" },
            { "message M { int32 a = 0; }", "needs a number" },
            { "message M { int32 a = 09; }", "32-bit integer" },
            { "message M { int32 a = 19000; }", "Protobuf reserves" },
            { "message M { reserved 1 to 3; int32 a = 2; }", "reserved number 2" },
            { "message M { reserved 'a'; int32 a = 2; }", "reserved name" },
            { "message M { reserved 1 to 3, 3; }", "overlaps" },
            { "message M { required int32 a = 1; }", "only proto2" },
            { "message M { int32 a = 1 [default = 1]; }", "default value" },
            { "message M { string a = 1 [packed = true]; }", "is packed" },
            { "message M { map<float, int32> a = 1; }", "not a valid map entry" },
            { "message M { repeated map<int32, int32> a = 1; }", "map field cannot" },
            { "message M { oneof k {} }", "has no fields" },
            { "message M { oneof k { repeated int32 a = 1; } }", "cannot be repeated" },
            { "message M {} extend M { int32 a = 1; }", "not in an extension range" },
            { "enum E {}", "has no values" },
            { "enum E { A = 1; }", "0 as its first value" },
            { "enum E { A = 0; B = 0; }", "allow_alias" },
            { "enum E { A = 0; } service S { rpc R(E) returns (E); }", "not a message" },
        };

    [Theory]
    [MemberData(nameof(InvalidSchemas))]
    public void Invalid_schema_is_rejected_with_the_reason(string body, string reason) => AssertRejected(reason, () => Proto3(body));

    [Fact]
    public void Canonical_text_keeps_names_and_undefined_options_and_drops_comments()
    {
        var schema = Proto3(
            """
            option (undefined).x = 0x10; package p; import 'google/type/date.proto'; // comment
            message M { enum E { Z = 0; } oneof k { E e = 3; } reserved 4, 6 to max; map<string,N> m = 2;
              int32 a = 1 [(confluent.field_meta) = {tags: ['PII']}, deprecated = true]; message N {} }
            """
        );
        Assert.Equal("p.M", schema.RecordName);
        Assert.Equal(
            """
            syntax = "proto3";
            package p;

            import "google/type/date.proto";

            option (undefined).x = 0x10;

            message M {
              reserved 4, 6 to max;

              map<string, N> m = 2;
              int32 a = 1 [
                (confluent.field_meta) = {
                  tags: [
                    "PII"
                  ]
                },
                deprecated = true
              ];

              oneof k {
                E e = 3;
              }

              message N {}
              enum E {
                Z = 0;
              }
            }

            """,
            schema.CanonicalText
        );
        Assert.Contains("option (undefined).x = 0x10;", schema.NormalizedText);
        Assert.Contains("\"PII\"", Parse(schema.Format("serialized")).CanonicalText);
    }

    [Fact]
    public void Normalization_sorts_fields_but_not_messages()
    {
        var normalized = Proto3("message B { A y = 2; int32 x = 1 [json_name = 'x']; } message A {}").NormalizedText;
        Assert.Equal(normalized, Proto3("message B { int32 x = 1; .A y = 2; } message A {}").NormalizedText);
        Assert.NotEqual(normalized, Proto3("message A {} message B { int32 x = 1; .A y = 2; }").NormalizedText);
    }

    [Fact]
    public void References_can_be_descriptors_and_public_imports()
    {
        var money = new ResolvedReference("money.proto", Proto3("package m; message Money { int32 cents = 1; }").Format("serialized"));
        var schema = Proto3("import 'all.proto'; message M { m.Money price = 1; }", money, new("all.proto", "import public 'money.proto';"));
        Assert.Equal([0, 10, 2, 8, 5], schema.EncodeFromJson("""{"price":{"cents":5}}""", JsonStyle.Standard, null));
        AssertRejected("Invalid reference 'a.proto': Line 1", () => Proto3("import 'a.proto';", new ResolvedReference("a.proto", "message {")));
    }

    [Fact]
    public void Import_does_not_read_files() => AssertRejected("neither built in", () => Proto3($"import '{SampleDirectory}/proto2.proto';"));

    [Fact]
    public void Stored_schema_is_parsed_without_the_checks_for_new_schemas()
    {
        const string Text = "syntax = 'proto3'; import 'a.proto'; message M { reserved 1; A a = 1; enum E { X = 1; } }";
        Assert.Equal("M", ProtobufSchema.Parse(Text, [new("misnamed", "message A {}")], validate: false).RecordName);
    }

    [Fact]
    public void Descriptor_names_cannot_add_declarations()
    {
        var file = new FileDescriptorProto { MessageType = { new DescriptorProto { Name = "A {} message B" } } };
        AssertRejected("not a valid name", () => Parse(file.ToByteString().ToBase64()));
    }

    [Theory]
    [InlineData("", "message M {", "nested more than")]
    [InlineData("message M {", "optional group G = 1 {", "nested more than")]
    [InlineData("option (a) = ", "{a:[", "nested more than")]
    [InlineData("option (a) = ", "[", "expected a value")]
    [InlineData("option (a) = {", "a{}", "names and values")]
    [InlineData("", "message M{}", "declarations")]
    public void Repetition_is_limited(string prefix, string repeated, string reason) => AssertRejected(reason, () => Parse(prefix + Repeat(repeated, 210_000)));

    [Fact]
    public void Descriptor_nesting_is_limited()
    {
        var message = new DescriptorProto { Name = "M" };
        for (var i = 0; i < 200; i++)
            message = new() { Name = "M", NestedType = { message } };
        AssertRejected("nested more than", () => Parse(
                new FileDescriptorProto { MessageType = { message } }
                    .ToByteString()
                    .ToBase64()
            ));
    }

    [Fact]
    public void Name_resolution_and_output_size_are_limited()
    {
        var fields = string.Concat(Enumerable.Range(1, 9000).Select(i => $"M f{i} = {i};"));
        AssertRejected("too complex", () =>
            Proto3($"package {Repeat("a.", 450)}a; import 'm'; message N {{ {fields} }}", new ResolvedReference("m", "message M {}"))
        );
        AssertRejected("formatted schema is longer", () => Proto3($"package {Repeat("a", 900)}; message M {{ {fields} }}"));
    }

    [Theory]
    [InlineData("proto2")]
    [InlineData("proto3")]
    [InlineData("edition2023")]
    public void Mutated_schema_is_rejected_or_can_be_stored_and_parsed_again(string sample)
    {
        var text = Encoding.UTF8.GetBytes(ReadSample(sample));
        var descriptor = Parse(ReadSample(sample)).Descriptor().ToByteArray();
        foreach (var seed in FuzzSeeds.From(1))
        {
            var mutator = new Mutator(seed);
            for (var i = 0; i < 2000; i++)
            {
                var input = i % 2 == 0 ? Encoding.UTF8.GetString(mutator.Mutate(text)) : Convert.ToBase64String(mutator.Mutate(descriptor));
                ProtobufSchema? schema = null;
                var error = Record.Exception(() =>
                {
                    schema = Parse(input);
                    Assert.Equal(schema.CanonicalText, Parse(schema.CanonicalText).CanonicalText);
                    Assert.Equal(schema.NormalizedText, Parse(schema.NormalizedText).NormalizedText);
                    Assert.Empty(schema.CheckCanRead(Parse(schema.Format("serialized")), lenient: false));
                });
                Assert.True(error is null || (schema is null && error is InvalidSchemaException), $"Seed {seed}: {error}\n{input}");
            }
        }
    }

    private static void AssertRejected(string reason, Func<object> parse) => Assert.Contains(reason, Assert.Throws<InvalidSchemaException>(parse).Message);
}
