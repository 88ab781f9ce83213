using System.Collections.ObjectModel;
using System.ComponentModel;
using System.Globalization;

namespace Barnabas.Client.Options;

/// <summary>
/// A list that binds from either an array or a comma-separated string. Without this type, the .NET configuration binder would ignore a string and append an
/// array to the default.
/// </summary>
[TypeConverter(typeof(Converter))]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class TextList : Collection<string>
{
    private sealed class Converter : TypeConverter
    {
        public override bool CanConvertFrom(ITypeDescriptorContext? context, Type sourceType) => sourceType == typeof(string);

        public override object ConvertFrom(ITypeDescriptorContext? context, CultureInfo? culture, object value)
        {
            var list = new TextList();
            foreach (var entry in ((string)value).Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
                list.Add(entry);
            return list;
        }
    }
}
