using FieldKind = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace Barnabas.Schemas.Protobuf;

/// <summary>Parses the text of one .proto file. Type names and options stay as they were written, which a descriptor cannot represent.</summary>
internal sealed class ProtoParser(ProtoTokenizer tokens)
{
    private readonly OptionParser _options = new(tokens);
    private int _depth;

    public static ProtoFile Parse(string name, string text) => new ProtoParser(new(text)).ParseFile(name);

    private ProtoFile ParseFile(string name)
    {
        var file = new ProtoFile(name);
        if (tokens.TryTake("syntax"))
            file.Syntax = ParseVersion("proto2", "proto3");
        else if (tokens.TryTake("edition"))
            file.Edition = ParseVersion("2023", "2024");
        while (tokens.Current != "")
        {
            if (file.FullName == "" && tokens.TryTake("package"))
            {
                file.FullName = tokens.Current == "." ? throw tokens.Unexpected("a name") : tokens.TakeQualifiedName();
                tokens.Expect(";");
            }
            else if (tokens.TryTake("import"))
            {
                var modifier = tokens.Current is "public" or "weak" or "option" ? tokens.Take() : null;
                file.Imports.Add(new(tokens.TakeString().Text, modifier));
                tokens.Expect(";");
            }
            else if (tokens.TryTake("service"))
            {
                var service = new ProtoService(file, tokens.TakeIdentifier());
                file.Services.Add(service);
                ParseBlock(service, () => ParseMethod(service));
            }
            else if (!_options.TryParseStatement(file) && !TryParseDeclaration(file))
            {
                throw tokens.Unexpected("a declaration such as 'message'");
            }
        }
        return file;
    }

    private string ParseVersion(params string[] supported)
    {
        tokens.Expect("=");
        var version = tokens.TakeString().Text;
        if (!supported.Contains(version))
            throw tokens.Error($"only {string.Join(" and ", supported)} are supported");
        tokens.Expect(";");
        return version;
    }

    private void ParseBlock(ProtoElement element, Action parseStatement)
    {
        tokens.Expect("{");
        while (!tokens.TryTake("}"))
        {
            if (tokens.Current == "")
                throw tokens.Unexpected("'}'");
            if (!_options.TryParseStatement(element))
                parseStatement();
        }
    }

    private bool TryParseDeclaration(ProtoScope scope)
    {
        var visibility = scope.File.Edition == "2024" && tokens.Current is "export" or "local" && tokens.Peek() is "message" or "enum" ? tokens.Take() : null;
        if (tokens.TryTake("message"))
            ParseMessage(scope, new(scope, tokens.TakeIdentifier()) { Visibility = visibility });
        else if (tokens.TryTake("enum"))
            ParseEnum(scope, new(scope, tokens.TakeIdentifier()) { Visibility = visibility });
        else if (tokens.TryTake("extend"))
            ParseExtend(scope, new(tokens.TakeQualifiedName()));
        else
            return false;
        return true;
    }

    private void ParseMessage(ProtoScope scope, ProtoMessage message)
    {
        tokens.CheckNesting(++_depth);
        scope.Messages.Add(message);
        ParseBlock(message, () => ParseMember(message));
        message.IsMapEntry = message.HasFlag("map_entry");
        _depth--;
    }

    private void ParseMember(ProtoMessage message)
    {
        if (tokens.TryTake("reserved"))
        {
            message.Reserved.Add(ParseReservation(message.File, ProtoLimits.MaxFieldNumber));
        }
        else if (tokens.TryTake("extensions"))
        {
            message.ExtensionRanges.Add(ParseEnd(new ExtensionRanges(message, ParseRanges(ProtoLimits.MaxFieldNumber))));
        }
        else if (tokens.TryTake("oneof"))
        {
            var oneof = new ProtoOneof(message, tokens.TakeIdentifier());
            ParseBlock(oneof, () => oneof.Fields.Add(ParseField(message, oneof, extendee: null)));
            message.Oneofs.Add(oneof);
            message.Fields.AddRange(oneof.Fields);
        }
        else if (tokens.Current == "map" && tokens.Peek() == "<")
        {
            message.Fields.Add(ParseMap(message));
        }
        else if (!TryParseDeclaration(message))
        {
            message.Fields.Add(ParseField(message, oneof: null, extendee: null));
        }
    }

    private ProtoField ParseField(ProtoScope scope, ProtoOneof? oneof, TypeReference? extendee)
    {
        var label = tokens.Current is "optional" or "required" or "repeated" ? tokens.Take() : null;
        if (label is not null && oneof is not null)
            throw tokens.Error($"a field in a oneof cannot be {label}");
        var type = tokens.TakeQualifiedName();
        if (type == "map" && tokens.Current == "<")
            throw tokens.Error("a map field cannot have a label, be in a oneof or be an extension");
        var (name, number) = ParseNameAndNumber();
        if (type != "group")
            return ParseEnd(
                new ProtoField(scope, name, number, new(type))
                {
                    Label = label,
                    Oneof = oneof,
                    Extendee = extendee,
                }
            );

        if (!scope.File.IsProto2)
            throw tokens.Error("only proto2 has groups");
        var group = new ProtoMessage(scope, name) { IsInline = true };
        var field = new ProtoField(scope, name.ToLowerInvariant(), number, new(name) { Target = group })
        {
            Label = label,
            Oneof = oneof,
            Extendee = extendee,
            Kind = FieldKind.Group,
        };
        _options.ParseBracketed(field);
        ParseMessage(scope, group);
        return field;
    }

    private ProtoField ParseMap(ProtoMessage message)
    {
        tokens.Expect("map");
        tokens.Expect("<");
        var key = tokens.TakeQualifiedName();
        tokens.Expect(",");
        var value = tokens.TakeQualifiedName();
        tokens.Expect(">");
        var (name, number) = ParseNameAndNumber();
        var entry = new ProtoMessage(message, ProtoField.MapEntryName(name)) { IsInline = true, IsMapEntry = true };
        entry.Fields.AddRange([new(entry, "key", 1, new(key)), new(entry, "value", 2, new(value))]);
        message.Messages.Add(entry);
        return ParseEnd(new ProtoField(message, name, number, new(entry.Name) { Target = entry }) { Label = "repeated" });
    }

    private void ParseExtend(ProtoScope scope, TypeReference extendee)
    {
        tokens.Expect("{");
        while (!tokens.TryTake("}"))
        {
            if (!tokens.TryTake(";"))
                scope.Extensions.Add(ParseField(scope, oneof: null, extendee));
        }
    }

    private void ParseEnum(ProtoScope scope, ProtoEnum type)
    {
        scope.Enums.Add(type);
        ParseBlock(type, () => ParseEnumMember(type));
    }

    private void ParseEnumMember(ProtoEnum type)
    {
        if (tokens.TryTake("reserved"))
        {
            type.Reserved.Add(ParseReservation(type.File, int.MaxValue));
            return;
        }
        var (name, number) = ParseNameAndNumber();
        ParseEnd(type.Add(name, number));
    }

    private (string Name, int Number) ParseNameAndNumber()
    {
        var name = tokens.TakeIdentifier();
        tokens.Expect("=");
        return (name, tokens.TakeInt32());
    }

    private T ParseEnd<T>(T element)
        where T : ProtoElement
    {
        _options.ParseBracketed(element);
        tokens.Expect(";");
        return element;
    }

    private Reservation ParseReservation(ProtoFile file, int max)
    {
        var reservation =
            tokens.IsAtString || ProtoTokenizer.IsIdentifier(tokens.Current)
                ? new Reservation(
                    [],
                    tokens.TakeCommaSeparated(() => file.Edition is null || tokens.IsAtString ? tokens.TakeString().Text : tokens.TakeIdentifier())
                )
                : new Reservation(ParseRanges(max), []);
        tokens.Expect(";");
        return reservation;
    }

    private List<NumberRange> ParseRanges(int max) =>
        tokens.TakeCommaSeparated<NumberRange>(() =>
        {
            var first = tokens.TakeInt32();
            if (!tokens.TryTake("to"))
                return new(first, first);
            return new(first, tokens.TryTake("max") ? max : tokens.TakeInt32());
        });

    private void ParseMethod(ProtoService service)
    {
        tokens.Expect("rpc");
        var (name, input) = (tokens.TakeIdentifier(), ParseArgument());
        tokens.Expect("returns");
        var method = new ProtoMethod(service, name, input, ParseArgument());
        service.Methods.Add(method);
        if (!tokens.TryTake(";"))
            ParseBlock(method, () => throw tokens.Unexpected("'option'"));
    }

    private RpcArgument ParseArgument()
    {
        tokens.Expect("(");
        var argument = new RpcArgument(tokens.TryTake("stream"), new(tokens.TakeQualifiedName()));
        tokens.Expect(")");
        return argument;
    }
}
