namespace Barnabas.Schemas.Protobuf;

/// <summary>Converts resolved options back to syntax, with one spelling for each value.</summary>
internal static class OptionFormatter
{
    public static List<ProtoOption> Normalize(ProtoElement element)
    {
        List<ProtoOption> options = [.. element.UnresolvedOptions];
        if (element.ResolvedOptions is { } resolved)
            options.AddRange(Format(element, resolved));
        if (element is ProtoField field)
        {
            if (field.DeclaredDefault is { } value)
                options.Add(new(["default"], ProtoScalars.Format(field, value)));
            if (field.JsonName != ProtoField.ToCamelCase(field.Name))
                options.Add(new(["json_name"], new OptionValue.Quoted(field.JsonName)));
        }
        return [.. options.OrderBy(option => option.Name.TrimStart('('), StringComparer.Ordinal)];
    }

    /// <summary>Lists the options in a message of descriptor.proto. A repeated option appears once for each value, as protoc requires.</summary>
    public static IEnumerable<ProtoOption> Format(ProtoElement element, DynamicMessage options) =>
        from entry in options.ListFields()
        let name = NameOf(element, entry.Field)
        from value in entry.Value as List<object> ?? [entry.Value]
        select new ProtoOption([name], FormatValue(element, entry.Field, value));

    private static OptionValue FormatValue(ProtoElement element, ProtoField field, object value)
    {
        if (value is List<object> items)
        {
            var ordered = field.IsMap ? items.OrderBy(entry => ((DynamicMessage)entry)[1].ToString(), StringComparer.Ordinal) : items.AsEnumerable();
            return new OptionValue.Sequence([.. ordered.Select(item => FormatValue(element, field, item))]);
        }
        if (value is not DynamicMessage message)
            return ProtoScalars.Format(field, value);
        var fields = message.ListFields().Select(entry => new ProtoOption([NameOf(element, entry.Field)], FormatValue(element, entry.Field, entry.Value)));
        return new OptionValue.Aggregate([.. fields.OrderBy(option => option.Name, StringComparer.Ordinal)]);
    }

    private static string NameOf(ProtoElement element, ProtoField field) =>
        field.Extendee is null ? field.Name : $"({ProtoPrinter.QualifyIfShadowed(field.FullName, element.FullName)})";
}
