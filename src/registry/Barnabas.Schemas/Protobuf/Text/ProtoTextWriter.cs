using System.Text;

namespace Barnabas.Schemas.Protobuf;

/// <summary>Writes the indentation, blocks and options of .proto text, up to the size limit of a schema.</summary>
internal sealed class ProtoTextWriter
{
    private readonly StringBuilder _text = new();
    private int _depth;

    public void Write(string text)
    {
        if (_text is [.., '\n'] && text != "\n")
            _text.Append(' ', 2 * _depth);
        if (_text.Append(text).Length > SchemaLimits.MaxTextLength)
            throw new InvalidSchemaException($"The formatted schema is longer than {SchemaLimits.MaxTextLength} characters.");
    }

    /// <summary>Writes a line break and the items, unless there are none.</summary>
    public void WriteSection<T>(IEnumerable<T> items, Action<T> write)
    {
        foreach (var (index, item) in items.Index())
        {
            if (index == 0)
                Write("\n");
            write(item);
        }
    }

    public void WriteBlock(string header, Action writeSections)
    {
        Write(header + " {");
        _depth++;
        writeSections();
        _depth--;
        Write("}\n");
    }

    public void WriteOptionStatement(ProtoOption option)
    {
        Write("option ");
        WriteOption(option);
        Write(";\n");
    }

    public void WriteBracketedOptions(IReadOnlyList<ProtoOption> options)
    {
        if (options is [var only])
        {
            Write(" [");
            WriteOption(only);
            Write("]");
        }
        else if (options.Count > 1)
        {
            WriteList(" [", options, WriteOption, "]");
        }
    }

    public override string ToString() => _text.ToString();

    private void WriteOption(ProtoOption option)
    {
        Write(option.Name + " = ");
        WriteValue(option.Value);
    }

    private void WriteField(ProtoOption field)
    {
        Write(field.Name is ['(', .. var extension, ')'] ? $"[{extension.TrimStart('.')}]: " : $"{field.Name}: ");
        WriteValue(field.Value);
    }

    private void WriteValue(OptionValue value)
    {
        switch (value)
        {
            case OptionValue.Literal literal:
                Write(literal.Text);
                break;
            case OptionValue.Quoted quoted:
                Write(ProtoStrings.Quote(quoted.Bytes));
                break;
            case OptionValue.Aggregate aggregate:
                WriteList("{", aggregate.Fields, WriteField, "}");
                break;
            case OptionValue.Sequence sequence:
                WriteList("[", sequence.Items, WriteValue, "]");
                break;
        }
    }

    private void WriteList<T>(string open, IReadOnlyList<T> items, Action<T> write, string close)
    {
        Write(open + "\n");
        _depth++;
        foreach (var (index, item) in items.Index())
        {
            write(item);
            Write(index < items.Count - 1 ? ",\n" : "\n");
        }
        _depth--;
        Write(close);
    }
}
