using System.Text;

namespace Barnabas.Connect.Jdbc.Dialects;

/// <summary>Reads PostgreSQL's text of an array, such as <c>{1,NULL,3}</c> or <c>{{"a,b",c},{d,e}}</c>, into lists.</summary>
internal ref struct PostgreSqlArray(ReadOnlySpan<char> text, char delimiter, Func<string, object> read)
{
    private readonly ReadOnlySpan<char> _text = text;
    private readonly StringBuilder _element = new();
    private int _at;

    /// <summary>The nesting depth; 1 for an empty array.</summary>
    public int Depth { get; private set; }

    public List<object?> Read()
    {
        // Lower bounds other than 1 precede the elements: [0:1]={…}.
        if (_text[0] == '[')
            _at = _text.IndexOf('=') + 1;
        return List(1);
    }

    private List<object?> List(int depth)
    {
        Depth = Math.Max(Depth, depth);
        var list = new List<object?>();
        for (_at++; _text[_at] != '}'; )
        {
            if (_text[_at] == delimiter)
                _at++;
            list.Add(_text[_at] == '{' ? List(depth + 1) : Element());
        }

        _at++;
        return list;
    }

    private object? Element()
    {
        if (_text[_at] != '"')
        {
            var end = _at;
            while (_text[end] != delimiter && _text[end] != '}')
                end++;
            var plain = _text[_at..end];
            _at = end;
            return plain is "NULL" ? null : read(plain.ToString());
        }

        _element.Clear();
        for (_at++; _text[_at] != '"'; _at++)
        {
            if (_text[_at] == '\\')
                _at++;
            _element.Append(_text[_at]);
        }

        _at++;
        return read(_element.ToString());
    }
}
