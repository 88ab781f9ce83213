using Google.Protobuf;
using Google.Protobuf.Reflection;
using Label = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Label;

namespace Barnabas.Schemas.Protobuf;

/// <summary>Converts a linked file to a FileDescriptorProto. Options without a definition have no field number, and are omitted.</summary>
internal static class DescriptorWriter
{
    public static FileDescriptorProto Write(ProtoFile file)
    {
        var result = new FileDescriptorProto
        {
            Name = file.Name,
            MessageType = { WriteMessages(file) },
            EnumType = { file.Enums.Select(WriteEnum) },
            Extension = { file.Extensions.Select(WriteField) },
            Service = { file.Services.Select(WriteService) },
            Options = WriteOptions(file, Google.Protobuf.Reflection.FileOptions.Parser),
        };
        if (file.FullName != "")
            result.Package = file.FullName;
        if (file.IsProto3)
            result.Syntax = "proto3";
        if (file.Edition is not null)
            (result.Syntax, result.Edition) = ("editions", file.Edition == "2023" ? Edition._2023 : Edition._2024);
        foreach (var import in file.Imports.Distinct())
        {
            if (import.Modifier is "public" or "weak")
                (import.Modifier == "public" ? result.PublicDependency : result.WeakDependency).Add(result.Dependency.Count);
            (import.Modifier == "option" ? result.OptionDependency : result.Dependency).Add(import.Path);
        }
        return result;
    }

    // Inline messages come last, so that a message has the same indexes in the text and in the descriptor.
    private static IEnumerable<DescriptorProto> WriteMessages(ProtoScope scope) => scope.Messages.OrderBy(message => message.IsInline).Select(WriteMessage);

    private static DescriptorProto WriteMessage(ProtoMessage message)
    {
        var result = new DescriptorProto
        {
            Name = message.Name,
            NestedType = { WriteMessages(message) },
            EnumType = { message.Enums.Select(WriteEnum) },
            Extension = { message.Extensions.Select(WriteField) },
            OneofDecl = { message.Oneofs.Select(oneof => new OneofDescriptorProto { Name = oneof.Name, Options = WriteOptions(oneof, OneofOptions.Parser) }) },
            ReservedName = { message.Reserved.SelectMany(statement => statement.Names) },
            Options = message.IsMapEntry ? new() { MapEntry = true } : WriteOptions(message, MessageOptions.Parser),
        };
        if (message.Visibility is not null)
            result.Visibility = ToVisibility(message.Visibility);
        foreach (var range in message.Reserved.SelectMany(statement => statement.Ranges))
            result.ReservedRange.Add(new DescriptorProto.Types.ReservedRange { Start = range.First, End = range.Last + 1 });
        foreach (var statement in message.ExtensionRanges)
        {
            var options = WriteOptions(statement, ExtensionRangeOptions.Parser);
            foreach (var range in statement.Ranges)
                result.ExtensionRange.Add(
                    new DescriptorProto.Types.ExtensionRange
                    {
                        Start = range.First,
                        End = range.Last + 1,
                        Options = options,
                    }
                );
        }
        WriteFields(message, result);
        return result;
    }

    private static void WriteFields(ProtoMessage message, DescriptorProto result)
    {
        var oneofIndexes = message.Oneofs.Index().ToDictionary(entry => entry.Item, entry => entry.Index);
        HashSet<string> names = [.. message.Fields.Select(field => field.Name), .. message.Oneofs.Select(oneof => oneof.Name)];
        foreach (var field in message.Fields)
        {
            var written = WriteField(field);
            result.Field.Add(written);
            if (field.Oneof is not null)
                written.OneofIndex = oneofIndexes[field.Oneof];
            if (!written.Proto3Optional)
                continue;
            // An optional field in proto3 is the only member of a synthetic oneof, which is named as protoc names it.
            var name = field.Name.StartsWith('_') ? field.Name : "_" + field.Name;
            while (!names.Add(name))
                name = "X" + name;
            written.OneofIndex = result.OneofDecl.Count;
            result.OneofDecl.Add(new OneofDescriptorProto { Name = name });
        }
    }

    private static FieldDescriptorProto WriteField(ProtoField field)
    {
        var result = new FieldDescriptorProto
        {
            Name = field.Name,
            Number = field.Number,
            Type = field.Kind,
            Label = field.Label switch
            {
                "repeated" => Label.Repeated,
                "required" => Label.Required,
                _ => Label.Optional,
            },
            Options = WriteOptions(field, FieldOptions.Parser),
        };
        if (field.Type.Target is not null)
            result.TypeName = field.Type.QualifiedName;
        if (field.Extendee is not null)
            result.Extendee = field.Extendee.QualifiedName;
        if (field.FindOption("json_name") is not null)
            result.JsonName = field.JsonName;
        if (field is { Label: "optional", File.IsProto3: true, Parent: not ProtoMessage { IsMapEntry: true } })
            result.Proto3Optional = true;
        if (field.DeclaredDefault is { } value)
        {
            result.DefaultValue = value switch
            {
                string text => text,
                byte[] bytes => ProtoStrings.Escape(bytes, asciiOnly: true),
                _ => ((OptionValue.Literal)ProtoScalars.Format(field, value)).Text,
            };
        }
        return result;
    }

    private static EnumDescriptorProto WriteEnum(ProtoEnum type)
    {
        var result = new EnumDescriptorProto
        {
            Name = type.Name,
            ReservedName = { type.Reserved.SelectMany(statement => statement.Names) },
            Options = WriteOptions(type, EnumOptions.Parser),
        };
        if (type.Visibility is not null)
            result.Visibility = ToVisibility(type.Visibility);
        foreach (var value in type.Values)
            result.Value.Add(
                new EnumValueDescriptorProto
                {
                    Name = value.Name,
                    Number = value.Number,
                    Options = WriteOptions(value, EnumValueOptions.Parser),
                }
            );
        foreach (var range in type.Reserved.SelectMany(statement => statement.Ranges))
            result.ReservedRange.Add(new EnumDescriptorProto.Types.EnumReservedRange { Start = range.First, End = range.Last });
        return result;
    }

    private static ServiceDescriptorProto WriteService(ProtoService service) =>
        new()
        {
            Name = service.Name,
            Method = { service.Methods.Select(WriteMethod) },
            Options = WriteOptions(service, ServiceOptions.Parser),
        };

    private static MethodDescriptorProto WriteMethod(ProtoMethod method)
    {
        var result = new MethodDescriptorProto
        {
            Name = method.Name,
            InputType = method.Input.Type.QualifiedName,
            OutputType = method.Output.Type.QualifiedName,
            Options = WriteOptions(method, MethodOptions.Parser),
        };
        if (method.Input.IsStream)
            result.ClientStreaming = true;
        if (method.Output.IsStream)
            result.ServerStreaming = true;
        return result;
    }

    private static SymbolVisibility ToVisibility(string keyword) => keyword == "local" ? SymbolVisibility.VisibilityLocal : SymbolVisibility.VisibilityExport;

    private static T? WriteOptions<T>(ProtoElement element, MessageParser<T> parser)
        where T : class, IMessage<T>
    {
        try
        {
            return element.ResolvedOptions is { } options ? parser.ParseFrom(WireEncoder.Encode(options)) : null;
        }
        catch (InvalidProtocolBufferException e)
        {
            throw new InvalidSchemaException($"A custom option of '{element.FullName}' conflicts with a standard option.", e);
        }
    }
}
