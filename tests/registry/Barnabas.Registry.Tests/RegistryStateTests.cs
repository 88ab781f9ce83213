using Barnabas.Registry.Rules;
using Barnabas.Registry.State;

namespace Barnabas.Registry.Tests;

public sealed class RegistryStateTests
{
    // With a scan per record, each replay would take many minutes.
    private const int Count = 100_000;

    private static readonly SchemaContent Text = new SchemaContent("AVRO", [], [], default).WithText("\"string\"");

    private readonly RegistryState _state = new("BACKWARD");

    [Fact]
    [LongScenario]
    public void Many_subjects_that_share_a_schema_and_a_reference_are_deleted_without_scans()
    {
        var target = new SchemaVersion("common", 1, 1, Text);
        var content = Text with { References = [new("a", "common", 1), new("b", "common", 1)] };
        _state.Apply(SchemaRecord.Put(target));
        Assert.Null(_state.Schemas.FindByContent(".", content));
        Assert.Null(_state.Schemas.FindByGuid(content.ComputeGuid()));
        for (var number = 0; number < Count; number++)
        {
            _state.Apply(SchemaRecord.Put(new($"s{number}", 1, 2, content)));
            _state.Apply(new DeleteSubjectRecord($"s{number}", 1));
            _state.Apply(new ClearSubjectRecord($":.c{number}:"));
        }
        Assert.Equal(Count, _state.Schemas.Referrers(target, includeDeleted: true).Count);

        for (var number = 1; number < Count; number++)
            _state.Apply(new SchemaRecord($"s{number}", 1, null));
        Assert.Equal("s0", Assert.Single(_state.Schemas.WithId(".", 2)).Subject);
        Assert.Equal("s0", _state.Schemas.FindByContent(".", content)!.Subject);
        _state.Apply(new ClearSubjectRecord(""));
        Assert.Equal((1, 1), _state.Schemas.Counts);
    }

    [Theory]
    [InlineData("common", 1, false, true)]
    [InlineData("common", 2, false, false)]
    [InlineData("common", 2, true, true)]
    [InlineData("other", 2, true, false)]
    public void A_new_schema_may_reach_two_versions_of_a_name_only_if_the_newest_applies(string subject, int version, bool isFirst, bool isValid)
    {
        _state.Apply(SchemaRecord.Put(new("common", 1, 1, Text)));
        _state.Apply(SchemaRecord.Put(new(subject, 2, 2, Text.WithText("\"int\""))));
        _state.Apply(SchemaRecord.Put(new("middle", 1, 3, Text.WithText("\"long\"") with { References = [new("c", "common", 1)] })));
        var root = Text with
        {
            References = isFirst ? [new("c", subject, version), new("m", "middle", 1)] : [new("m", "middle", 1), new("c", subject, version)],
        };

        var error = Record.Exception(() => Registration.Decide(_state, new("root", root)));

        Assert.Equal(isValid ? null : "The reference name 'c'", error?.Message.Split(" stands for")[0]);
        Assert.NotNull(_state.Schemas.Parse(".", root, validate: false));
    }

    [Fact]
    public void A_subject_that_is_deleted_many_times_is_replayed_without_scans()
    {
        for (var number = 1; number <= Count; number++)
        {
            _state.Apply(SchemaRecord.Put(new("s", number, number, Text)));
            _state.Apply(new DeleteSubjectRecord("s", number - 1));
        }
        Assert.Equal(Count, Assert.Single(_state.Schemas.Versions("s", includeDeleted: false)).Version);
        Assert.Equal(Enumerable.Range(1, Count), _state.Schemas.Versions("s", includeDeleted: true).Select(version => version.Version));

        _state.Apply(new ClearSubjectRecord("s"));
        Assert.Equal((1, 1), _state.Schemas.Counts);
    }
}
