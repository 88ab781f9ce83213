using Barnabas.Schemas.Protobuf;
using Google.Protobuf.Reflection;

namespace Barnabas.Schemas.Tests.Protobuf;

internal static class Protos
{
    public static string SampleDirectory { get; } = Path.Combine(Repository.Root, "tests/registry/Barnabas.Schemas.Tests/Protobuf/Samples");

    public static string ReadSample(string name) => File.ReadAllText(Path.Combine(SampleDirectory, name + ".proto"));

    public static ProtobufSchema Parse(string text, params ResolvedReference[] references) => ProtobufSchema.Parse(text, references, validate: true);

    public static ProtobufSchema Proto3(string body, params ResolvedReference[] references) => Parse("syntax = 'proto3'; " + body, references);

    public static FileDescriptorProto Descriptor(this ProtobufSchema schema) =>
        FileDescriptorProto.Parser.ParseFrom(Convert.FromBase64String(schema.Format("serialized")));

    public static string Repeat(string text, int count) => string.Concat(Enumerable.Repeat(text, count));
}
