namespace Barnabas.Schemas.Protobuf;

/// <summary>Converts the options of one declaration to a message of descriptor.proto. An option without a definition is kept as text.</summary>
internal sealed class OptionResolver(ProtoLinker linker, ProtoElement element)
{
    public static ProtoMessage OptionsTypeOf(ProtoElement element, SymbolTable symbols)
    {
        var kind = element switch
        {
            ProtoFile => "File",
            ProtoMessage => "Message",
            ProtoField => "Field",
            ProtoOneof => "Oneof",
            ProtoEnum => "Enum",
            ProtoEnumValue => "EnumValue",
            ProtoService => "Service",
            ProtoMethod => "Method",
            _ => "ExtensionRange",
        };
        return (ProtoMessage)symbols.BuiltIn.Find($"google.protobuf.{kind}Options")!;
    }

    public void Resolve(bool validate)
    {
        var type = OptionsTypeOf(element, linker.Symbols);
        var unresolved = new List<ProtoOption>();
        foreach (var option in element.Options)
        {
            if (element is ProtoField field && option.Path is ["default" or "json_name"])
            {
                if (!TryApplyFieldOption(field, option) && validate)
                    throw element.Error($"has an invalid value for the option {option.Name}");
            }
            // The trial on an empty message keeps a partly valid option out of the result.
            else if (TryAssign(new(type), option.Path, option.Value))
            {
                TryAssign(element.ResolvedOptions ??= new(type), option.Path, option.Value);
            }
            else if (validate && type.FindField(option.Name) is { Message: null })
            {
                throw element.Error($"has an invalid value for the option {option.Name}");
            }
            else
            {
                unresolved.Add(option);
            }
        }
        element.UnresolvedOptions = unresolved;
    }

    private static bool TryApplyFieldOption(ProtoField field, ProtoOption option)
    {
        if (option.Name == "json_name")
            return option.Value is OptionValue.Quoted;
        // Some generators quote the default of every type.
        var value = field.IsNumeric && option.Value is OptionValue.Quoted quoted ? new OptionValue.Literal(quoted.Text) : option.Value;
        field.DeclaredDefault = field.IsRepeated ? null : ProtoScalars.Parse(field, value);
        return field.DeclaredDefault is not null;
    }

    private bool TryAssign(DynamicMessage target, ReadOnlySpan<string> path, OptionValue value)
    {
        if (FindField(target.Type, path[0]) is not { } field)
            return false;
        if (path.Length > 1)
            return field.Message is not null && TryAssign(target.AddMessage(field), path[1..], value);
        return value is OptionValue.Sequence list ? field.IsRepeated && list.Items.All(item => TryAdd(target, field, item)) : TryAdd(target, field, value);
    }

    private bool TryAdd(DynamicMessage target, ProtoField field, OptionValue value)
    {
        if (field.Message is not null && value is OptionValue.Aggregate aggregate)
        {
            var message = target.AddMessage(field);
            return aggregate.Fields.All(inner => TryAssign(message, inner.Path, inner.Value));
        }
        if (ProtoScalars.Parse(field, value) is not { } scalar)
            return false;
        target.Add(field, scalar);
        return true;
    }

    private ProtoField? FindField(ProtoMessage type, string name) =>
        name is ['(', .. var extension, ')']
            ? (ProtoField?)linker.Find(extension, element, found => (found as ProtoField)?.Extendee?.Target?.FullName == type.FullName)
            : type.FindField(name);
}
