using Google.Protobuf;
using Google.Protobuf.Reflection;
using FieldKind = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;
using Label = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Label;

namespace Barnabas.Schemas.Protobuf;

/// <summary>Converts a FileDescriptorProto to a linked file. Map entries remain nested messages, so that message indexes do not change.</summary>
internal sealed class DescriptorReader(ProtoFile file)
{
    private readonly List<(ProtoElement Element, IMessage Options)> _options = [];
    private readonly Dictionary<(ProtoScope Scope, string Name), ProtoMessage> _groupCandidates = [];

    public static ProtoFile Read(string name, byte[] descriptor, SymbolTable symbols, Action<ProtoFile> link)
    {
        try
        {
            // Google's parser has no limit on allocations, so the bounded decoder checks the bytes first.
            var builtIn = symbols.BuiltIn;
            new WireDecoder(builtIn).Decode((ProtoMessage)builtIn.Find("google.protobuf.FileDescriptorProto")!, descriptor);
            return new DescriptorReader(new(name)).ReadFile(FileDescriptorProto.Parser.ParseFrom(descriptor), symbols, link);
        }
        catch (Exception e) when (e is InvalidProtocolBufferException or InvalidDataException)
        {
            throw new InvalidSchemaException($"The schema is neither .proto text nor a valid FileDescriptorProto in base64. {e.Message}", e);
        }
    }

    private ProtoFile ReadFile(FileDescriptorProto source, SymbolTable symbols, Action<ProtoFile> link)
    {
        if (source is { Syntax: "editions", Edition: Edition._2023 or Edition._2024 })
            file.Edition = source.Edition == Edition._2023 ? "2023" : "2024";
        else if (source.Syntax is "" or "proto2" or "proto3")
            file.Syntax = source.Syntax == "" ? "proto2" : source.Syntax;
        else
            throw file.Error("has an unsupported syntax or edition");
        file.FullName = source.Package == "" ? "" : string.Join('.', source.Package.Split('.').Select(CheckName));
        var modifiers = source.WeakDependency.Distinct().ToDictionary(index => index, _ => "weak");
        foreach (var index in source.PublicDependency)
            modifiers[index] = "public";
        file.Imports.AddRange(source.Dependency.Select((path, index) => new ProtoImport(path, modifiers.GetValueOrDefault(index))));
        file.Imports.AddRange(source.OptionDependency.Select(path => new ProtoImport(path, "option")));
        ReadDeclarations(WithOptions(file, source.Options), source.MessageType, source.EnumType, source.Extension);
        file.Services.AddRange(source.Service.Select(ReadService));

        // Custom options can be decoded only after their definitions are linked.
        link(file);
        var decoder = new WireDecoder(symbols);
        foreach (var (element, options) in _options)
            element.Options.AddRange(OptionFormatter.Format(element, decoder.Decode(OptionResolver.OptionsTypeOf(element, symbols), options.ToByteArray())));
        return file;
    }

    private void ReadDeclarations(
        ProtoScope scope,
        IEnumerable<DescriptorProto> messages,
        IEnumerable<EnumDescriptorProto> enums,
        IEnumerable<FieldDescriptorProto> extensions
    )
    {
        scope.Messages.AddRange(messages.Select(message => ReadMessage(scope, message)));
        scope.Enums.AddRange(enums.Select(type => ReadEnum(scope, type)));
        scope.Extensions.AddRange(extensions.Select(field => ReadField(scope, field, oneof: null, new(field.Extendee))));
    }

    private ProtoMessage ReadMessage(ProtoScope scope, DescriptorProto source)
    {
        var message = new ProtoMessage(scope, CheckName(source.Name))
        {
            IsMapEntry = source.Options?.MapEntry == true,
            Visibility = ToKeyword(source.Visibility),
        };
        _groupCandidates[(scope, message.Name)] = message;
        ReadDeclarations(message, source.NestedType, source.EnumType, source.Extension);
        message.Reserved.AddRange(source.ReservedRange.Select(range => new Reservation([new(range.Start, range.End - 1)], [])));
        message.Reserved.AddRange(source.ReservedName.Select(name => new Reservation([], [name])));
        foreach (var range in source.ExtensionRange)
            message.ExtensionRanges.Add(WithOptions(new ExtensionRanges(message, [new(range.Start, range.End - 1)]), range.Options));

        var oneofs = new ProtoOneof?[source.OneofDecl.Count];
        foreach (var field in source.Field)
        {
            ProtoOneof? oneof = null;
            if (field is { HasOneofIndex: true, Proto3Optional: false })
            {
                var declared = source.OneofDecl.ElementAtOrDefault(field.OneofIndex) ?? throw new InvalidDataException("A oneof index is out of range.");
                oneof = oneofs[field.OneofIndex] ??= WithOptions(new ProtoOneof(message, CheckName(declared.Name)), declared.Options);
            }
            message.Fields.Add(ReadField(message, field, oneof, extendee: null));
            oneof?.Fields.Add(message.Fields[^1]);
        }
        message.Oneofs.AddRange(oneofs.OfType<ProtoOneof>());
        return WithOptions(message, source.Options);
    }

    private ProtoField ReadField(ProtoScope scope, FieldDescriptorProto source, ProtoOneof? oneof, TypeReference? extendee)
    {
        var label = source.Label switch
        {
            Label.Repeated => "repeated",
            Label.Required => "required",
            _ => source.Proto3Optional || (file.IsProto2 && oneof is null) ? "optional" : null,
        };
        var type = new TypeReference(source.TypeName != "" || !source.HasType ? source.TypeName : ProtoScalars.NameOf(source.Type));
        if (source.Type == FieldKind.Group)
        {
            if (!_groupCandidates.Remove((scope, type.Name[(type.Name.LastIndexOf('.') + 1)..]), out var group))
                throw new InvalidDataException("The type of a group is not declared next to its field.");
            group.IsInline = true;
            type.Target = group;
        }
        var field = new ProtoField(scope, CheckName(source.Name), source.Number, type)
        {
            Label = label,
            Oneof = oneof,
            Extendee = extendee,
            Kind = source.Type,
        };
        if (source.HasDefaultValue)
            field.Options.Add(new(["default"], ReadDefault(source.Type, source.DefaultValue)));
        if (source.HasJsonName && source.JsonName != ProtoField.ToCamelCase(source.Name))
            field.Options.Add(new(["json_name"], new OptionValue.Quoted(source.JsonName)));
        return WithOptions(field, source.Options);
    }

    private static OptionValue ReadDefault(FieldKind kind, string text) =>
        kind switch
        {
            FieldKind.String => new OptionValue.Quoted(text),
            FieldKind.Bytes => new OptionValue.Quoted(
                ProtoStrings.Unescape(text) ?? throw new InvalidDataException("A default has an invalid escape sequence.")
            ),
            _ => new OptionValue.Literal(ProtoScalars.ParseDouble(text) is null ? CheckName(text) : text),
        };

    private ProtoEnum ReadEnum(ProtoScope scope, EnumDescriptorProto source)
    {
        var type = new ProtoEnum(scope, CheckName(source.Name)) { Visibility = ToKeyword(source.Visibility) };
        foreach (var value in source.Value)
            WithOptions(type.Add(CheckName(value.Name), value.Number), value.Options);
        type.Reserved.AddRange(source.ReservedRange.Select(range => new Reservation([new(range.Start, range.End)], [])));
        type.Reserved.AddRange(source.ReservedName.Select(name => new Reservation([], [name])));
        return WithOptions(type, source.Options);
    }

    private ProtoService ReadService(ServiceDescriptorProto source)
    {
        var service = new ProtoService(file, CheckName(source.Name));
        foreach (var method in source.Method)
        {
            var input = new RpcArgument(method.ClientStreaming, new(method.InputType));
            var output = new RpcArgument(method.ServerStreaming, new(method.OutputType));
            service.Methods.Add(WithOptions(new ProtoMethod(service, CheckName(method.Name), input, output), method.Options));
        }
        return WithOptions(service, source.Options);
    }

    private T WithOptions<T>(T element, IMessage? options)
        where T : ProtoElement
    {
        if (options is not null)
            _options.Add((element, options));
        return element;
    }

    private static string? ToKeyword(SymbolVisibility visibility) =>
        visibility switch
        {
            SymbolVisibility.VisibilityLocal => "local",
            SymbolVisibility.VisibilityExport => "export",
            _ => null,
        };

    // Names are printed without quotes, so any other character could add declarations to the text.
    private static string CheckName(string name) =>
        ProtoTokenizer.IsIdentifier(name) ? name : throw new InvalidDataException($"{ProtoStrings.Quote(SchemaJson.Abbreviate(name))} is not a valid name.");
}
