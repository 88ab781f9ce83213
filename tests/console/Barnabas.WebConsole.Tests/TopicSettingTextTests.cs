using Barnabas.Client.Admin;
using Barnabas.WebConsole.Contracts;
using Barnabas.WebConsole.Topics;

namespace Barnabas.WebConsole.Tests;

public sealed class TopicSettingTextTests
{
    [Theory]
    [InlineData("retention.ms", "3 d", "259200000")]
    [InlineData("retention.ms", " 1h 30 min", "5400000")]
    [InlineData("retention.ms", "1일 1밀리초", "86400001")]
    [InlineData("retention.ms", "86,400,000", "86400000")]
    [InlineData("retention.ms", "무제한", "-1")]
    [InlineData("delete.retention.ms", "unlimited", "9223372036854775807")]
    [InlineData("retention.bytes", "1.5 GiB", "1610612736")]
    [InlineData("min.cleanable.dirty.ratio", "50%", "0.5")]
    [InlineData("leader.replication.throttled.replicas", "0:1,1:2", "0:1,1:2")]
    [InlineData("retention.ms", "1,5 d", null)]
    [InlineData("retention.ms", "3 m", null)]
    [InlineData("retention.ms", "", null)]
    [InlineData("retention.bytes", "9 EiB", null)]
    public void The_parser_accepts_the_displayed_units_and_nothing_ambiguous(string name, string text, string? expected) =>
        Assert.Equal(expected, TopicSettingParser.TryParse(name, text));

    [Theory]
    [InlineData("delete", "retention.ms", "30", true)]
    [InlineData("delete", "retention.ms", "-1", false)]
    [InlineData("delete", "retention.ms", null, true)]
    [InlineData("delete", "retention.bytes", "1000", true)]
    [InlineData("delete", "cleanup.policy", "compact,delete", true)]
    [InlineData("compact", "cleanup.policy", "delete", true)]
    [InlineData("compact", "retention.ms", "30", false)]
    [InlineData("delete", "segment.ms", "30", false)]
    [InlineData("compact", "min.compaction.lag.ms", "30", true)]
    [InlineData("compact", "min.compaction.lag.ms", "90", false)]
    [InlineData("delete", "min.compaction.lag.ms", "30", false)]
    public void RetentionChange_finds_the_changes_that_delete_records(string policy, string name, string? value, bool deletes)
    {
        ConfigEntry[] configs =
        [
            new() { Name = "cleanup.policy", Value = policy },
            new() { Name = "min.compaction.lag.ms", Value = "60" },
            new()
            {
                Name = "retention.ms",
                Value = "7200000",
                Synonyms = [new("log.retention.hours", "1", ConfigEntrySource.StaticBrokerConfig)],
            },
        ];
        Assert.Equal(deletes, RetentionChange.Of(configs, name, value).DeletesRecords);
    }

    [Theory]
    [InlineData("retention.ms", "604800000", "7 d")]
    [InlineData("retention.bytes", "-1", "unlimited")]
    [InlineData("flush.messages", "9223372036854775807", "unlimited")]
    [InlineData("local.retention.ms", "-2", "= retention.ms")]
    [InlineData("segment.bytes", "1073741824", "1 GiB")]
    [InlineData("max.message.bytes", "1048588", "≈ 1 MiB")]
    [InlineData("retention.bytes", "9223372036854775806", "≈ 8 EiB")]
    [InlineData("min.cleanable.dirty.ratio", "0.5", "50%")]
    [InlineData("compression.gzip.level", "-1", null)]
    [InlineData("retention.ms", "7d", null)]
    public void FormatValue_adds_the_unit_or_the_meaning_of_a_special_value(string name, string value, string? expected) =>
        Assert.Equal(expected, TopicSettingText.FormatValue(name, value, isKorean: false));

    [Theory]
    [InlineData("Set <code>a</code> &gt; 1.<p>See <a href=\"#x\">b</a>.", "Set a > 1. See b.")]
    [InlineData("Keep a < b and c > d, or <", "Keep a < b and c > d, or <")]
    [InlineData(null, "")]
    public void Describe_removes_the_markup_and_falls_back_to_English(string? documentation, string expected) =>
        Assert.Equal(expected, TopicSettingText.Describe(new("custom", null, false, documentation), isKorean: true));
}
