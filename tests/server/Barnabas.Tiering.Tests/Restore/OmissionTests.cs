using Barnabas.Storage;
using Barnabas.Tiering.Layouts;
using Barnabas.Tiering.Restore;
using static Barnabas.Tiering.Tests.Restore.StoredLog;

namespace Barnabas.Tiering.Tests.Restore;

public sealed class OmissionTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Each_history_that_was_abandoned_when_the_offsets_restarted_is_reported_and_can_be_chosen(bool hasLocalLayout)
    {
        using var log = new StoredLog(hasLocalLayout);
        await log.UploadAsync(0, Plain(2));
        var first = await log.UploadAsync(2, Plain(2));
        log.BaseTimestamp = 100;
        var second = await log.UploadAsync(0, Plain(3), [new(2, 0)]);
        log.BaseTimestamp = 200;
        await log.UploadAsync(0, Plain(1), [new(4, 0)]);

        Assert.Collection(
            (await log.PlanAsync()).Omitted,
            omission => Assert.Matches($"^Offsets 0 to 2 .* --history {second.Id}$", omission),
            omission => Assert.Matches($"^Offsets 0 to 3 .* --history {first.Id}$", omission)
        );
        var (values, reader) = await log.ReadAsync(history: first);
        Assert.Equal("0@0 1@0 2@0 3@0", values);
        Assert.Empty(reader.Plan.Omitted);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_missing_head_is_an_omission_unless_its_deletion_is_recorded_or_an_option_excludes_it(bool hasLocalLayout)
    {
        using var log = new StoredLog(hasLocalLayout);
        var head = await log.UploadAsync(0, Plain(4));
        await log.UploadAsync(4, Plain(2));
        var marker = new DeletionMarker(log.Layout, log.Partition);
        Assert.Empty((await log.PlanAsync(skipped: head)).Omitted);
        await log.Layout.DeleteAsync(head, CancellationToken.None);

        Assert.StartsWith("Offsets 0 to 3 are not in the store", Assert.Single((await log.PlanAsync()).Omitted));
        Assert.Empty((await log.PlanAsync(new(4, long.MaxValue))).Omitted);
        await marker.WriteAsync(2, CancellationToken.None);
        Assert.StartsWith("Offsets 2 to 3 are not in the store", Assert.Single((await log.PlanAsync()).Omitted));
        log.Replace(log.Layout.Store.NameOf(log.Layout.PrefixOf(log.Partition) + DeletionMarker.Name), "2 ", "4 ");
        Assert.Single((await log.PlanAsync()).Omitted);
        await marker.WriteAsync(5, CancellationToken.None);
        var (values, reader) = await log.ReadAsync();
        Assert.Equal(("4@0 5@0", 0), (values, reader.Plan.Omitted.Count));
    }

    [Theory]
    [InlineData(false, 2, ".rsm-manifest", true)]
    [InlineData(false, 2, ".rsm-manifest .log", true)]
    [InlineData(false, 2, ".rsm-manifest .indexes", false)]
    [InlineData(false, 1, ".rsm-manifest", false)]
    [InlineData(false, 4, ".rsm-manifest .indexes", true)]
    [InlineData(true, 2, ".log", true)]
    [InlineData(true, 2, ".snapshot .leader_epoch_checkpoint", false)]
    public async Task An_incomplete_last_segment_is_an_omission_unless_it_is_an_abandoned_upload(bool hasLocalLayout, int start, string gone, bool isOmission)
    {
        using var log = new StoredLog(hasLocalLayout);
        await log.UploadAsync(0, Plain(2));
        var last = await log.UploadAsync(start, Plain(1));
        foreach (var suffix in gone.Split(' '))
            log.Disk.DeleteFile(log.PathOf(last, suffix));

        Assert.Equal(isOmission ? 1 : 0, (await log.PlanAsync()).Omitted.Count);
        Assert.Empty((await log.PlanAsync(skipped: last)).Omitted);
        Assert.Empty((await log.PlanAsync(new(0, 2))).Omitted);
    }

    [Theory]
    [InlineData(4)]
    [InlineData(5)]
    [InlineData(9)]
    public async Task A_high_end_offset_without_a_checksum_does_not_hide_the_next_segment(int endOffset)
    {
        using var log = new StoredLog { HasChecksums = false };
        await log.UploadAsync(0, Plain(2));
        log.Replace(log.PathOf(await log.UploadAsync(2, Plain(2)), ".rsm-manifest"), "\"endOffset\":3", $"\"endOffset\":{endOffset}");
        await log.UploadAsync(4, Plain(2));
        await log.UploadAsync(6, Plain(1));

        Assert.Equal("0@0 1@0 2@0 3@0 4@0 5@0 6@0", (await log.ReadAsync()).Values);
    }

    [Fact]
    public async Task A_manifest_with_too_many_tokens_is_rejected_before_it_is_parsed()
    {
        using var log = new StoredLog();
        var padding = $"\"padding\":[{string.Join(',', Enumerable.Repeat(0, 200_000))}],\"version\"";
        log.Replace(log.PathOf(await log.UploadAsync(0, Plain(2)), ".rsm-manifest"), "\"version\"", padding);

        Assert.Contains("JSON tokens", (await Assert.ThrowsAsync<RestoreException>(() => log.PlanAsync())).Message);
    }

    [Theory]
    [InlineData("aiven")]
    [InlineData("aiven without checksums")]
    [InlineData("local")]
    public async Task A_random_mutation_of_any_object_gives_all_records_or_is_reported(string layout)
    {
        foreach (var seed in TestSeeds.Range(1000))
        {
            var random = new Random(seed);
            using var log = new StoredLog(hasLocalLayout: layout == "local") { HasChecksums = layout != "aiven without checksums" };
            await log.UploadAsync(0, ". t1 t2 .");
            await log.UploadAsync(4, "a1 . c2", new(0, 0), new(2, 5));
            await log.UploadAsync(6, "c2 . .", new(0, 0), new(2, 5));
            await log.UploadAsync(9, ". . .", new(0, 0), new(2, 5), new(3, 10));
            var mutation = Mutate(log, random);

            try
            {
                var (values, reader) = await log.ReadAsync();
                // Without a checksum, a higher log start offset looks like DeleteRecords.
                var isStartReported = layout != "aiven" && reader.Plan.Warnings.Any(warning => warning.Contains("offsets below"));
                var isReported = reader.Plan.Omitted.Count > 0 || isStartReported;
                Assert.True(isReported || values == "0@0 2@0 3@0 5@2 7@2 8@2 9@2 10@3 11@3", $"Seed {seed}: read {values} after {mutation}");
            }
            catch (Exception error) when (error is not Xunit.Sdk.XunitException)
            {
                Assert.True(error is RestoreException, $"Seed {seed}: {error} after {mutation}");
            }
        }
    }

    private static string Mutate(StoredLog log, Random random)
    {
        var directory = log.Layout.Store.NameOf(log.Layout.PrefixOf(log.Partition)).TrimEnd('/');
        var paths = log.Disk.List(directory).Select(file => $"{directory}/{file.Name}").Order(StringComparer.Ordinal).ToList();
        var path = paths[random.Next(paths.Count)];
        var bytes = log.Disk.ReadAllBytes(path);
        if (bytes.Length == 0 || random.Next(20) == 0)
        {
            log.Disk.DeleteFile(path);
            return $"deleting {path}";
        }

        var digits = Enumerable.Range(0, bytes.Length).Where(at => char.IsAsciiDigit((char)bytes[at])).ToList();
        var isDigit = random.Next(2) == 0;
        var position = isDigit ? digits[random.Next(digits.Count)] : random.Next(bytes.Length);
        bytes[position] = (byte)(isDigit ? '0' + random.Next(10) : bytes[position] ^ (1 << random.Next(8)));
        log.Disk.WriteAtomically(path, bytes);
        return $"writing {bytes[position]} at position {position} of {path}";
    }
}
