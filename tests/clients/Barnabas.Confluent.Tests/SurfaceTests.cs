using System.Reflection;
using System.Runtime.Loader;
using Barnabas.Confluent.Tests.Support;
using Confluent.Kafka;

namespace Barnabas.Confluent.Tests;

/// <summary>Checks that this package has the full public API of Confluent.Kafka.</summary>
public sealed class SurfaceTests(ConfluentKafka confluentKafka)
{
    private const BindingFlags Declared =
        BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance | BindingFlags.Static | BindingFlags.DeclaredOnly;

    [Fact]
    public async Task Every_public_member_of_Confluent_Kafka_is_implemented()
    {
        var theirs = AssemblyLoadContext.Default.LoadFromAssemblyPath(Path.Combine(await confluentKafka.FolderAsync(), "Confluent.Kafka.dll"));
        var missing = Members(theirs).Except(Members(typeof(Config).Assembly));
        Assert.Empty(missing);
    }

    [Fact]
    public void Every_config_property_has_a_row_in_the_property_table()
    {
        Type[] types = [typeof(ClientConfig), typeof(ProducerConfig), typeof(ConsumerConfig)];
        var properties = types
            .SelectMany(type =>
                type.GetProperties(BindingFlags.Public | BindingFlags.Instance | BindingFlags.DeclaredOnly).Select(property => (Type: type, Property: property))
            )
            .ToList();
        Assert.NotEmpty(properties);
        foreach (var (type, property) in properties)
        {
            var value = Nullable.GetUnderlyingType(property.PropertyType) ?? property.PropertyType;
            var config = (Config)Activator.CreateInstance(type)!;
            property.SetValue(
                config,
                value.IsEnum ? Enum.GetValues(value).GetValue(0)
                    : value == typeof(string) ? "x"
                    : Convert.ChangeType(1, value)
            );
            Assert.NotNull(PropertyTable.Find(Assert.Single(config).Key));
        }
    }

    private static IEnumerable<string> Members(Assembly assembly) =>
        from type in assembly.GetExportedTypes()
        from member in type.GetMembers(Declared)
        where IsVisible(member)
        select $"{type.FullName}: {Describe(member)}";

    private static bool IsVisible(MemberInfo member) =>
        member switch
        {
            MethodBase method => method.IsPublic || (method.IsFamily && !method.DeclaringType!.IsSealed) || method.IsFamilyOrAssembly,
            FieldInfo field => field.IsPublic || field.IsFamily,
            Type type => type.IsNestedPublic,
            // Covered through their accessors.
            _ => false,
        };

    private static string Parameters(MethodBase method) =>
        string.Join(", ", method.GetParameters().Select(parameter => $"{parameter} {parameter.DefaultValue is not DBNull}"));

    private static string Describe(MemberInfo member) =>
        member switch
        {
            MethodBase method => $"{(method.IsStatic ? "static " : "")}{(method as MethodInfo)?.ReturnType} {method.Name}({Parameters(method)})",
            FieldInfo { IsLiteral: true } field => $"{field.Name} = {field.GetRawConstantValue()}",
            FieldInfo field => $"{field.FieldType} {field.Name}",
            _ => member.Name,
        };
}
