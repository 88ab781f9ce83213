extern alias ProtobufNet;

namespace Barnabas.Schemas.Protobuf;

/// <summary>The files that a schema can import without a reference.</summary>
internal static class BuiltInImports
{
    // The files that protobuf-net does not embed.
    private static readonly Dictionary<string, string> s_declarations = new()
    {
        ["confluent/meta.proto"] = """
            package confluent;
            import "google/protobuf/descriptor.proto";
            message Meta { string doc = 1; map<string, string> params = 2; repeated string tags = 3; }
            extend google.protobuf.FileOptions { Meta file_meta = 1088; }
            extend google.protobuf.MessageOptions { Meta message_meta = 1088; }
            extend google.protobuf.FieldOptions { Meta field_meta = 1088; }
            extend google.protobuf.EnumOptions { Meta enum_meta = 1088; }
            extend google.protobuf.EnumValueOptions { Meta enum_value_meta = 1088; }
            """,
        ["confluent/type/decimal.proto"] = "package confluent.type; message Decimal { bytes value = 1; uint32 precision = 2; int32 scale = 3; }",
        // The path in Confluent's Python client.
        ["confluent/types/decimal.proto"] = "import public 'confluent/type/decimal.proto';",
        ["google/type/decimal.proto"] = "package google.type; message Decimal { string value = 1; }",
        ["google/type/localized_text.proto"] = "package google.type; message LocalizedText { string text = 1; string language_code = 2; }",
        ["google/type/interval.proto"] = """
            package google.type;
            import "google/protobuf/timestamp.proto";
            message Interval { google.protobuf.Timestamp start_time = 1; google.protobuf.Timestamp end_time = 2; }
            """,
        ["google/type/phone_number.proto"] = """
            package google.type;
            message PhoneNumber {
              message ShortCode { string region_code = 1; string number = 2; }
              oneof kind { string e164_number = 1; ShortCode short_code = 2; }
              string extension = 3;
            }
            """,
    };

    private static readonly Lazy<SymbolTable> s_symbols = new(LinkAll);

    public static SymbolTable Symbols => s_symbols.Value;

    /// <summary>Returns the text of each file by its import path.</summary>
    public static Dictionary<string, string> ReadSources()
    {
        var sources = s_declarations.ToDictionary(file => file.Key, file => "syntax = 'proto3'; " + file.Value);
        var assembly = typeof(ProtobufNet::Google.Protobuf.Reflection.FileDescriptorSet).Assembly;
        foreach (var resource in assembly.GetManifestResourceNames())
        {
            if (resource.Split('.') is not ["ProtoBuf", "google", "protobuf" or "type", .., "proto"] segments)
                continue;
            using var reader = new StreamReader(assembly.GetManifestResourceStream(resource)!);
            sources[string.Join('/', segments[1..^1]) + ".proto"] = reader.ReadToEnd();
        }
        return sources;
    }

    private static SymbolTable LinkAll()
    {
        var sources = ReadSources();
        var linker = new ProtoLinker(new(builtIn: null));
        // This file defines the options of all others.
        Link("google/protobuf/descriptor.proto");
        foreach (var path in sources.Keys)
            Link(path);
        return linker.Symbols;

        void Link(string path)
        {
            if (linker.Symbols.FindFile(path) is not null)
                return;
            var file = ProtoParser.Parse(path, sources[path]);
            foreach (var import in file.Imports)
                Link(import.Path);
            linker.Link(file, validate: false);
            linker.ResolveOptions(file, validate: false);
        }
    }
}
