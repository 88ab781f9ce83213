using System.Text.Json;
using Barnabas.Connect.Http.Source;
using Barnabas.Tests.Support;
using Json.Pointer;

namespace Barnabas.Connect.Tests;

/// <summary>Tests which records the HTTP source's INCREASING mode selects. The offset is stored and loaded after each response.</summary>
public sealed class IncreasingOffsetsTests
{
    private const string T1 = "2024-01-01T00:00:01Z";
    private const string T2 = "2024-01-01T00:00:02Z";
    private const string T3 = "2106-02-07T06:28:15Z";

    private readonly List<string> _warnings = [];
    private readonly List<object> _invalid = [];
    private IncreasingOffsets _offsets = Create(null);
    private Dictionary<string, object?> _stored = [];

    [Theory]
    [InlineData(new object[] { T1, "N/A", "", 0L, T2, "Invalid Date", T3 }, new[] { 0, 4, 6 })]
    [InlineData(new object[] { 0L, T1, T2 }, new[] { 0, 1, 2 })]
    [InlineData(new object[] { "0000-00-00 00:00:00", T1, T2 }, new[] { 0, 1, 2 })]
    [InlineData(new object[] { "", "N/A", 5L, "E42", 6L, T1, 7L }, new[] { 1, 2, 4, 6 })]
    [InlineData(new object[] { "100", "N/A", "NaN", "101" }, new[] { 0, 3 })]
    [InlineData(new object[] { -1L, T1, "E42", T2 }, new[] { 0, 1, 3 })]
    [InlineData(new object[] { 5L, T1, "E1", "E2", 6L }, new[] { 0, 4 })]
    [InlineData(new object[] { "08", "09", "0a", "11", "1b", "ff" }, new[] { 0, 1, 2, 3, 4, 5 })]
    [InlineData(new object[] { "a", "b", "c" }, new[] { 0, 1, 2 })]
    public void A_value_of_another_kind_is_invalid_and_hides_no_valid_record(object[] values, int[] expected)
    {
        Assert.Equal(expected, values.SelectMany((value, index) => Read([new(index, value)])));
        Assert.Equal(values.Where((_, index) => !expected.Contains(index)), _invalid);
        Assert.Equal(values[^1], _stored["offset"]);
        Assert.Equal(_invalid.Select(_ => OffsetKind.MismatchWarning), _warnings);
    }

    [Fact]
    public void A_stored_placeholder_is_replaced()
    {
        _stored["offset"] = "N/A";
        Assert.Equal([1], Read([new(1, T1)]));
    }

    [Fact]
    public void A_changing_field_causes_no_duplicate_and_no_warning()
    {
        Assert.Equal([1], Enumerable.Range(0, 5).SelectMany(uptime => Read([new(1, T1)], uptime)));
        Assert.Empty(_warnings);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void An_additional_record_is_found_at_any_position_despite_a_changing_field(int position)
    {
        List<Reading> response = [new(1, T1), new(2, T1)];
        Read(response);
        response.Insert(position, new(3, T1));
        Assert.Equal([3], Read(response, uptime: 1));
    }

    [Fact]
    public void A_response_below_the_offset_causes_a_warning()
    {
        Read([new(1, T3)]);
        Assert.Empty(Read([new(2, T1)]));
        Assert.Equal([IncreasingOffsets.BelowOffsetWarning], _warnings);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("/id")]
    public void A_late_record_causes_a_warning(string? idField)
    {
        _offsets = Create(idField);
        Read([new(1, 5L)]);
        Assert.Empty(Read([new(1, 5L), new(2, 1L)]));
        Assert.Equal([IncreasingOffsets.LateRecordsWarning], _warnings);
    }

    [Fact]
    public void A_window_that_slides_within_one_value_causes_a_warning()
    {
        Read([new(1, T1), new(2, T1)]);
        Assert.Empty(Read([new(2, T1), new(3, T1)]));
        Assert.Equal([IncreasingOffsets.EqualValuesWarning], _warnings);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("/id")]
    public void An_edited_offset_takes_effect(string? idField)
    {
        _offsets = Create(idField);
        Read(Series(5));
        _stored["offset"] = 2L;
        Assert.Equal([3, 4], Read(Series(5)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_record_that_replaces_the_delivered_one_causes_a_warning(bool hasChangingField)
    {
        Read([new(1, T1)]);
        if (!hasChangingField)
            Read([new(1, T1)]);
        Assert.Empty(_warnings);
        Assert.Empty(Read([new(2, T1)], uptime: hasChangingField ? 1 : 0));
        Assert.Equal([IncreasingOffsets.EqualValuesWarning], _warnings);
    }

    [Theory]
    [InlineData(null, true, 3, true)]
    [InlineData("/id", true, 3, true)]
    [InlineData(null, true, 2, false)]
    [InlineData(null, false, 3, false)]
    public void A_repeated_full_page_at_the_offset_causes_a_warning(string? idField, bool sendsOffset, int size, bool warns)
    {
        _offsets = Create(idField, sendsOffset);
        Read([new(0, T1), new(1, T2), new(2, T2)]);
        for (var poll = 0; poll < 4; poll++)
            Read([.. Enumerable.Range(1, size).Select(id => new Reading(id, T2))]);
        Assert.Equal(warns ? [ResponseCoverage.StalledWarning] : [], _warnings);
    }

    [Theory]
    [InlineData("1 2 3|2 3 4|7 8 9", false, true)]
    [InlineData("1 2 3|1 2 3|7 8 9", false, true)]
    [InlineData("1 2|2 3|8 9", true, true)]
    [InlineData("1 2 3||4 5 6|7 8 9", true, false)]
    [InlineData("1|1|2|5", false, false)]
    [InlineData("1 1|1 1|2 2", false, false)]
    [InlineData("1 2|1 2 3|4", false, false)]
    public void Only_a_window_that_overruns_causes_a_warning(string responses, bool sendsOffset, bool warns)
    {
        _offsets = Create(null, sendsOffset);
        foreach (var response in responses.Split('|'))
            Read([.. response.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(value => new Reading(value[0], value))]);
        Assert.Equal(warns ? [ResponseCoverage.OverrunWarning] : [], _warnings);
    }

    [Fact]
    public void A_newest_first_response_delivers_equal_values_oldest_first()
    {
        Read([new(0, T1)]);
        Assert.Equal([1, 2, 3, 4], Read([new(4, T2), new(3, T2), new(2, T1), new(1, T1), new(0, T1)]));
    }

    [Fact]
    public void Setting_ID_fields_repeats_nothing()
    {
        Read(Series(5));
        _offsets = Create("/id");
        Assert.Empty(Read(Series(5)));
        Assert.Equal([9], Read([new(9, 4L)]));
    }

    [Fact]
    public void Records_beyond_the_limit_of_IDs_are_counted_and_cause_a_warning()
    {
        List<Reading> response = [.. Enumerable.Range(0, RecordOffset.MaxSeen + 5).Select(id => new Reading(id, 1L))];
        _offsets = Create("/id");
        Assert.Equal(response.Count, Read(response).Length);
        Assert.Equal([-1], Read([.. response, new(-1, 1L)]));
        Assert.Equal([IncreasingOffsets.TooManyIdsWarning], _warnings);
        Assert.Equal(RecordOffset.MaxSeen, RecordOffset.Of(_stored).Seen!.Count);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("/id")]
    public void Random_responses_deliver_at_least_the_records_above_the_highest_value_and_repeat_none(string? idField)
    {
        foreach (var seed in TestSeeds.SlowRange(200))
        {
            var random = new Random(seed);
            var (hasTies, hasLate, isDescending, hasRestarts, hasWindow, isVolatile) = (Toss(), Toss(), Toss(), Toss(), Toss(), Toss());

            // Without IDs, a changing field leaves only the position of equal records after a restart, which must then be reliable.
            if (isVolatile && idField is null && (hasTies || hasLate))
                (hasWindow, hasLate, isDescending) = (false, hasLate && !hasRestarts, isDescending && !hasRestarts);
            (_stored, _offsets) = ([], Create(idField));
            List<Reading> log = [];
            HashSet<int> delivered = [];
            var (clock, highest) = (100L, long.MinValue);
            for (var poll = 0; poll < 40; poll++)
            {
                for (var added = random.Next(4); added > 0; added--)
                    log.Add(new(log.Count, hasLate && random.Next(5) == 0 ? clock - random.Next(20) : clock += random.Next(hasTies ? 0 : 1, 3)));
                if (hasRestarts && random.Next(5) == 0)
                    _offsets = Create(idField);

                // A window varies in size, and sometimes comes from a stale cache.
                List<Reading> response = [.. hasWindow ? log.SkipLast(random.Next(6) == 0 ? random.Next(8) : 0).TakeLast(random.Next(1, 30)) : log];
                if (isDescending)
                    response.Reverse();
                _warnings.Clear();
                var ids = Read(response, isVolatile ? poll : 0);
                var at = $"Seed {seed}, poll {poll}";
                Assert.True(ids.All(delivered.Add), $"{at}: a record was repeated.");

                // Version 0.2.0 delivers exactly the records above the highest value so far.
                var isExact = idField is not null || !hasWindow;
                var required = response.Where(reading => (long)reading.At > highest || (isExact && (long)reading.At == highest));
                Assert.True(required.All(reading => delivered.Contains(reading.Id)), $"{at}: a record is missing.");
                Assert.True(ids.All(id => (long)log[id].At >= highest), $"{at}: a lower record was delivered.");
                var isBelow = response.Count > 0 && response.All(reading => (long)reading.At < highest);
                Assert.True(isBelow == _warnings.Contains(IncreasingOffsets.BelowOffsetWarning), $"{at}: the warning does not match the response.");
                Assert.True(hasLate || hasWindow || _warnings.Count == 0, $"{at}: a complete and ordered response caused a warning.");
                highest = response.Select(reading => (long)reading.At).Append(highest).Max();
            }

            bool Toss() => random.Next(2) == 0;
        }
    }

    private static IncreasingOffsets Create(string? idField, bool sendsOffset = false) => new(idField is null ? [] : [JsonPointer.Parse(idField)], sendsOffset);

    private static List<Reading> Series(int count) => [.. Enumerable.Range(0, count).Select(id => new Reading(id, (long)id))];

    private int[] Read(List<Reading> response, int uptime = 0)
    {
        var candidates = response.Select(
            (reading, index) => new IncreasingOffsets.Candidate(index, reading.At, JsonElement.Parse($$"""{"id":{{reading.Id}},"uptime":{{uptime}}}"""))
        );
        var selection = _offsets.Select([.. candidates], RecordOffset.Of(_stored));
        _stored = selection.Reached.ToMap();
        _invalid.AddRange(selection.Invalid.Select(record => record.Value));
        if (selection.Warning is not null)
            _warnings.Add(selection.Warning);
        return [.. selection.Fresh.Select(record => response[record.Index].Id)];
    }

    private sealed record Reading(int Id, object At);
}
