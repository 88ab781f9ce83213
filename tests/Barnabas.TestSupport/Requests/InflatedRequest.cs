using System.Collections;
using System.Reflection;
using Barnabas.Protocol;

namespace Barnabas.Tests.Support.Requests;

/// <summary>The elements with which an array is filled.</summary>
public enum Inflation
{
    /// <summary>Copies of an element that refers to existing resources.</summary>
    Repeated,

    /// <summary>The same with null or empty arrays inside, which often means "all".</summary>
    RepeatedWithoutChildren,

    /// <summary>Elements with default values.</summary>
    Empty,

    /// <summary>Distinct elements with invalid names and unknown numbers.</summary>
    Invalid,

    /// <summary>Repeated elements, in a request whose top-level strings are long.</summary>
    LongRequestStrings,

    /// <summary>Invalid elements, inside structs whose strings are all long.</summary>
    LongEnclosingStrings,
}

/// <summary>A request in which one array has many elements. It is built by reflection from the classes that are generated from the protocol schemas.</summary>
public sealed class InflatedRequest
{
    private readonly IRequest _request;
    private readonly short _version;
    private readonly IReadOnlyList<PropertyInfo> _path;
    private readonly Inflation _inflation;
    private readonly IList? _array;

    private InflatedRequest(ApiDescriptor api, short version, IReadOnlyList<PropertyInfo> path, Inflation inflation, SampleResources samples, string longString)
    {
        (_request, _version, _path, _inflation) = (api.NewRequest(), version, path, inflation);
        Fill(_request, samples);
        object? current = _request;
        foreach (var step in path)
        {
            if ((current is IList list ? list.Cast<object>().FirstOrDefault() : current) is not { } owner)
                return;
            if (inflation == Inflation.LongEnclosingStrings || (inflation == Inflation.LongRequestStrings && owner == _request))
            {
                foreach (var field in FieldsOf(owner.GetType()).Where(field => field.PropertyType == typeof(string)))
                    TrySet(owner, field, longString);
            }
            current = step.GetValue(owner);
        }
        _array = current as IList;
        if (inflation == Inflation.RepeatedWithoutChildren && _array is [{ } element])
        {
            foreach (var field in FieldsOf(element.GetType()).Where(field => ElementTypeOf(field.PropertyType) is not null))
                TrySet(element, field, null);
        }
    }

    /// <summary>The encoded size of one element, or 0 if the version lacks the array.</summary>
    public int ElementBytes => _array is { Count: > 0 } ? (Encode(101).Length - Encode(1).Length) / 100 : 0;

    /// <summary>Returns a request for each array of an API's version, at any depth, and for each kind of element.</summary>
    public static IEnumerable<InflatedRequest> Of(ApiDescriptor api, short version, SampleResources samples, string longString) =>
        from path in ArraysOf(api.NewRequest().GetType())
        from inflation in Enum.GetValues<Inflation>()
        where inflation != Inflation.RepeatedWithoutChildren || ArraysOf(ElementTypeOf(path[^1].PropertyType)!).Any()
        let request = new InflatedRequest(api, version, path, inflation, samples, longString)
        where request.ElementBytes > 0 && (inflation < Inflation.LongRequestStrings || request.Encode(1).Length > longString.Length)
        select request;

    /// <summary>Returns the frame of the request with the given number of elements.</summary>
    public byte[] Encode(int count)
    {
        var (sample, type) = (_array![0]!, ElementTypeOf(_path[^1].PropertyType)!);
        var empty = type == typeof(string) ? "" : Activator.CreateInstance(type);
        _array.Clear();
        for (var i = 0; i < count; i++)
        {
            _array.Add(
                _inflation switch
                {
                    Inflation.Empty => empty,
                    Inflation.Invalid or Inflation.LongEnclosingStrings => InvalidValue(type, i) ?? InvalidStruct(sample, i),
                    _ => sample,
                }
            );
        }
        var frame = WireClient.Encode(_request, _version);
        _array.Clear();
        _array.Add(sample);
        return frame;
    }

    public override string ToString() => $"{_request.ApiKey} v{_version} {string.Join('.', _path.Select(step => step.Name))} {_inflation}";

    private static Type? ElementTypeOf(Type type) =>
        type.IsGenericType && type.GetGenericTypeDefinition() == typeof(List<>) ? type.GenericTypeArguments[0] : null;

    private static bool IsStruct(Type type) => type is { IsClass: true, IsNested: true };

    private static IEnumerable<PropertyInfo> FieldsOf(Type type) =>
        type.IsClass ? type.GetProperties().Where(property => property.CanWrite && property.Name != nameof(IMessage.UnknownTaggedFields)) : [];

    private static IEnumerable<PropertyInfo[]> ArraysOf(Type type)
    {
        foreach (var field in FieldsOf(type))
        {
            var element = ElementTypeOf(field.PropertyType);
            if (element is not null)
                yield return [field];
            if (!IsStruct(element ?? field.PropertyType))
                continue;
            foreach (var path in ArraysOf(element ?? field.PropertyType))
                yield return [field, .. path];
        }
    }

    private static object? InvalidValue(Type type, int index) =>
        type == typeof(string) ? $"?{index:x}"
        : type == typeof(int) ? 1000 + index
        : type == typeof(Uuid) ? new Uuid(7, index)
        : null;

    private static object InvalidStruct(object sample, int index)
    {
        if (!IsStruct(sample.GetType()))
            return sample;
        var element = Activator.CreateInstance(sample.GetType())!;
        foreach (var field in FieldsOf(sample.GetType()))
        {
            // A field that still has its default may not exist in this version. Every version has the index of a partition.
            var value = field.GetValue(sample);
            var isKey = field.Name is "Partition" or "PartitionIndex" or "Index" || (value is string or Uuid && !value.Equals(field.GetValue(element)));
            field.SetValue(element, isKey ? InvalidValue(field.PropertyType, index) ?? value : value);
        }
        return element;
    }

    /// <summary>Gives each array one element, and each field a value that passes validation if possible.</summary>
    private void Fill(object owner, SampleResources samples)
    {
        foreach (var field in FieldsOf(owner.GetType()))
        {
            var type = ElementTypeOf(field.PropertyType) ?? field.PropertyType;
            var value = IsStruct(type) ? Activator.CreateInstance(type) : samples.ValueOf(_request.ApiKey, field, type);
            var assigned = value;
            if (type != field.PropertyType)
            {
                assigned = Activator.CreateInstance(field.PropertyType)!;
                ((IList)assigned).Add(value ?? (type == typeof(string) ? "" : Activator.CreateInstance(type)));
            }
            if (assigned is not null && TrySet(owner, field, assigned) && IsStruct(type))
                Fill(value!, samples);
        }
    }

    private bool TrySet(object owner, PropertyInfo field, object? value)
    {
        var previous = field.GetValue(owner);
        field.SetValue(owner, value);
        try
        {
            WireClient.Encode(_request, _version);
            return true;
        }
        catch (Exception e) when (e is UnsupportedVersionException or MessageEncodingException)
        {
            field.SetValue(owner, previous);
            return false;
        }
    }
}
