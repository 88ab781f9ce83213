using FieldKind = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace Barnabas.Schemas.Protobuf;

/// <summary>
/// Prints a file in the layout of Confluent's registry, without comments. Normalization also qualifies type names, merges options, restores map syntax and
/// sorts declarations. It keeps the order of messages, because records refer to them by index.
/// </summary>
internal sealed class ProtoPrinter(ProtoFile file, bool normalize)
{
    private readonly ProtoTextWriter _output = new();

    public static string Print(ProtoFile file, bool normalize) => new ProtoPrinter(file, normalize).PrintFile();

    /// <summary>Adds a leading dot if the scope hides the name. In the package io.confluent, protoc resolves confluent.Meta to io.confluent.Meta.</summary>
    public static string QualifyIfShadowed(string fullName, string scope) =>
        $"{scope}.".Contains($".{fullName.Split('.', 2)[0]}.", StringComparison.Ordinal) ? "." + fullName : fullName;

    private string PrintFile()
    {
        if (file.Edition is not null)
            _output.Write($"edition = \"{file.Edition}\";\n");
        else if (file.Syntax is not null || normalize || file.Elements.Count == 1)
            _output.Write($"syntax = \"{file.Syntax ?? "proto2"}\";\n");
        if (file.FullName != "")
            _output.Write($"package {file.FullName};\n");
        var imports = Sorted(file.Imports.Distinct(), import => import.Path, StringComparer.Ordinal)
            .OrderBy(import => (import.Modifier == "option", import.Modifier == "public"));
        _output.WriteSection(imports, import => _output.Write($"import {Prefix(import.Modifier)}{ProtoStrings.Quote(import.Path)};\n"));
        PrintOptions(file);
        PrintDeclarations(file, []);
        _output.WriteSection(file.Services, service => PrintBlock($"service {service.Name}", service, service.Methods, PrintMethod));
        return _output.ToString();
    }

    private void PrintDeclarations(ProtoScope scope, HashSet<ProtoMessage?> mapEntries)
    {
        var messages = scope.Messages.Where(message => !message.IsInline && !mapEntries.Contains(message));
        _output.WriteSection<ProtoElement>([.. messages, .. scope.Enums], PrintType);
        _output.WriteSection(Sorted(scope.Extensions, field => field.Number).GroupBy(field => NameOf(field.Extendee!)), fields =>
            _output.WriteBlock($"extend {fields.Key}", () => _output.WriteSection(fields, PrintField))
        );
    }

    private void PrintType(ProtoElement element)
    {
        if (element is ProtoMessage message)
            _output.WriteBlock($"{Prefix(message.Visibility)}message {message.Name}", () => PrintMembers(message));
        else if (element is ProtoEnum type)
            _output.WriteBlock($"{Prefix(type.Visibility)}enum {type.Name}", () => PrintMembers(type));
    }

    private void PrintMembers(ProtoMessage message)
    {
        PrintReserved(message.Reserved, ProtoLimits.MaxFieldNumber);
        PrintOptions(message);
        _output.WriteSection(Sorted(message.Fields.Where(field => field.Oneof is null), field => field.Number), PrintField);
        _output.WriteSection(Sorted(message.Oneofs, oneof => oneof.Fields.Min(field => (int?)field.Number)), oneof =>
            PrintBlock($"oneof {oneof.Name}", oneof, Sorted(oneof.Fields, field => field.Number), PrintField)
        );
        var extensions = message.ExtensionRanges.SelectMany(statement => statement.Ranges, (statement, range) => (Statement: statement, Range: range));
        _output.WriteSection(Sorted(extensions, item => item.Range.First), item =>
            PrintStatement($"extensions {Format(item.Range, ProtoLimits.MaxFieldNumber)}", item.Statement)
        );
        PrintDeclarations(message, [.. message.Fields.Where(UsesMapSyntax).Select(field => field.Message)]);
    }

    private void PrintMembers(ProtoEnum type)
    {
        PrintReserved(type.Reserved, int.MaxValue);
        _output.Write("\n");
        foreach (var option in OptionsOf(type))
            _output.WriteOptionStatement(option);
        // The first value is the default, so it stays first.
        foreach (var value in Sorted(type.Values, value => (value != type.Values[0], value.Number)))
            PrintStatement($"{value.Name} = {value.Number}", value);
    }

    private void PrintField(ProtoField field)
    {
        var label = Prefix(normalize && file.IsProto2 && field is { Label: null, Oneof: null } ? "optional" : field.Label);
        if (field.Kind == FieldKind.Group)
        {
            _output.Write($"{label}group {field.Message!.Name} = {field.Number}");
            _output.WriteBracketedOptions(OptionsOf(field));
            _output.WriteBlock("", () => PrintMembers(field.Message));
            return;
        }
        var type = UsesMapSyntax(field) ? $"map<{NameOf(field.Message![1].Type)}, {NameOf(field.Message[2].Type)}>" : label + NameOf(field.Type);
        PrintStatement($"{type} {field.Name} = {field.Number}", field);
    }

    private bool UsesMapSyntax(ProtoField field) => field.IsMap && (field.Message!.IsInline || normalize);

    private void PrintReserved(IEnumerable<Reservation> reserved, int max)
    {
        if (normalize)
        {
            var ranges = reserved.SelectMany(statement => statement.Ranges).OrderBy(range => range.First);
            var names = reserved.SelectMany(statement => statement.Names).Order(StringComparer.Ordinal);
            reserved = [.. ranges.Select(range => new Reservation([range], [])), .. names.Select(name => new Reservation([], [name]))];
        }
        _output.WriteSection(
            reserved.Select(statement => statement.Ranges.Select(range => Format(range, max)).Concat(statement.Names.Select(FormatReservedName))),
            items => _output.Write($"reserved {string.Join(", ", items)};\n")
        );
    }

    private string FormatReservedName(string name) => file.Edition is not null && ProtoTokenizer.IsIdentifier(name) ? name : ProtoStrings.Quote(name);

    private void PrintMethod(ProtoMethod method)
    {
        var signature = $"rpc {method.Name} ({Format(method.Input)}) returns ({Format(method.Output)})";
        if (OptionsOf(method).Count == 0)
            _output.Write(signature + ";\n");
        else
            _output.WriteBlock(signature, () => PrintOptions(method));
    }

    private void PrintBlock<T>(string header, ProtoElement element, IEnumerable<T> members, Action<T> print) => _output.WriteBlock(header, () =>
        {
            PrintOptions(element);
            _output.WriteSection(members, print);
        });

    private void PrintStatement(string text, ProtoElement element)
    {
        _output.Write(text);
        _output.WriteBracketedOptions(OptionsOf(element));
        _output.Write(";\n");
    }

    private void PrintOptions(ProtoElement element) => _output.WriteSection(OptionsOf(element), _output.WriteOptionStatement);

    private List<ProtoOption> OptionsOf(ProtoElement element) => normalize ? OptionFormatter.Normalize(element) : element.Options;

    private string NameOf(TypeReference type) => normalize ? type.QualifiedName : type.Name;

    private IEnumerable<T> Sorted<T, TKey>(IEnumerable<T> items, Func<T, TKey> key, IComparer<TKey>? comparer = null) =>
        normalize ? items.OrderBy(key, comparer) : items;

    private string Format(RpcArgument argument) => (argument.IsStream ? "stream " : "") + NameOf(argument.Type);

    private static string Format(NumberRange range, int max) =>
        range.First == range.Last ? $"{range.First}" : $"{range.First} to {(range.Last == max ? "max" : range.Last)}";

    private static string Prefix(string? keyword) => keyword is null ? "" : keyword + " ";
}
