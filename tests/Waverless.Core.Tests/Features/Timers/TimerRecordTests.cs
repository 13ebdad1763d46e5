using CsCheck;
using Waverless.Apps;
using Waverless.Schedules;

namespace Waverless.Timers;

/// <summary>Timer records can be decoded after encoding, and invalid bytes are rejected.</summary>
public sealed class TimerRecordTests
{
    private static readonly Gen<FunctionTimer> Timers = Gen.Select(
        Gen.Int[0, 2],
        Gen.Long[100, 31_622_400_000],
        Gen.OneOf(Gen.Const("UTC"), Gen.Const("Europe/Berlin")),
        Gen.Int[0, 2],
        Gen.Bool,
        (kind, ms, zone, misfire, overlap) =>
            kind switch
            {
                0 => FunctionTimer.Every(TimeSpan.FromMilliseconds(ms)),
                1 => FunctionTimer.ByCron("*/5 1-3 * * MON-FRI", zone),
                _ => FunctionTimer.Once(DateTimeOffset.UnixEpoch.AddMilliseconds(ms)),
            } with
            {
                Misfire = (MisfirePolicy)misfire,
                MayOverlap = overlap,
            }
    );

    private static readonly Gen<TimerRecord> Records = Gen.Select(
        Timers,
        Gen.String[Gen.Char.AlphaNumeric, 1, 20],
        Gen.Byte.Array[0, 50],
        Gen.Long[1, 4_102_444_800_000],
        (when, function, payload, next) =>
            new TimerRecord
            {
                Function = function,
                When = when,
                Payload = payload,
                NextMs = next,
            }
    );

    [Fact]
    public void A_timer_that_never_fires_has_the_header_of_a_one_time_timer_for_earlier_releases()
    {
        var never = new TimerRecord
        {
            Function = "f",
            When = FunctionTimer.ByCron("0 0 31 2 *", CronDialect.Hangfire),
        };
        var once = never with
        {
            When = FunctionTimer.Once(DateTimeOffset.MaxValue) with { Source = never.When.Source },
        };

        Assert.Equal(once.Encode()[..20], never.Encode()[..20]);
        Assert.Equal(never.When, TimerRecord.Decode(never.Encode())!.When);
    }

    [Fact]
    public void A_timer_record_round_trips() =>
        Records
            .Seeded()
            .Sample(record =>
            {
                var read = TimerRecord.Decode(record.Encode());
                return read is not null
                    && read.IsSameAs(record)
                    && read.NextMs == record.NextMs
                    && read.When == record.When
                    && read.Function == record.Function
                    && read.Payload.Span.SequenceEqual(record.Payload.Span);
            });

    [Fact]
    public void The_fields_round_trip_and_only_the_last_date_is_required_of_earlier_releases() =>
        Gen.Select(Records, Gen.Bool.Array[6])
            .Seeded()
            .Sample(
                (plain, has) =>
                {
                    var when = has[0]
                        ? FunctionTimer.ByCron(" 0 0 12 ? * 2", CronDialect.Quartz)
                        : plain.When;
                    var record = plain with
                    {
                        When = when with
                        {
                            StartsAt = has[1] ? DateTimeOffset.MinValue : null,
                            EndsAt = has[2] ? DateTimeOffset.MaxValue : null,
                        },
                        Group = has[3] ? new("group", "hash") : null,
                        Program = has[4] ? "" : null,
                        Missed = has[5] ? 7 : 0,
                    };

                    var read = TimerRecord.Decode(record.Encode())!;

                    Assert.Equal(
                        record with
                        {
                            Payload = default,
                        },
                        read with
                        {
                            Payload = default,
                        }
                    );
                    Assert.Equal(
                        (when.Expression, when.Dialect),
                        (read.When.Expression, read.When.Dialect)
                    );

                    // Release 1.4.0 reads the fields as a context.
                    var context = Events.ContextCodec.Decode(TimerFields.Encode(record));
                    Assert.Equal(has[2] ? null : true, context?.IsEmpty);
                }
            );

    [Theory]
    [InlineData("0 9 1 * MON", CronDialect.Waverless)]
    [InlineData("0 0 31 2 *", CronDialect.Hangfire)]
    [InlineData("0 9 * * MON", CronDialect.Unspecified)]
    public void A_record_without_a_dialect_returns_one_with_which_it_can_be_set_again(
        string cron,
        CronDialect dialect
    )
    {
        var record = new TimerRecord
        {
            Function = "f",
            When = new() { Cron = cron },
        };

        var read = TimerRecord.Decode(record.Encode())!;

        Assert.Equal((cron, dialect), (read.When.Expression, read.When.Dialect));
        Assert.True(read.IsSameAs(read with { When = FunctionTimer.ByCron(cron, dialect) }));
    }

    [Fact]
    public void IsSameAs_ignores_only_the_next_due_time() =>
        Gen.Select(Records, Records)
            .Seeded()
            .Sample(
                (one, other) =>
                    one.IsSameAs(one with { NextMs = other.NextMs })
                    && one.IsSameAs(other)
                        == (
                            one.When == other.When
                            && one.Function == other.Function
                            && one.Payload.Span.SequenceEqual(other.Payload.Span)
                        )
            );

    [Fact]
    public void A_truncated_record_decodes_to_null() =>
        Gen.Select(Records, Gen.Int[1, 20])
            .Seeded()
            .Sample((record, cut) => TimerRecord.Decode(record.Encode().AsSpan()[..^cut]) is null);

    [Fact]
    public void Any_bytes_give_a_record_or_null() =>
        Gen
            .Byte.Array[0, 80]
            .Seeded()
            .Sample(bytes =>
            {
                if (bytes.Length > 1)
                {
                    bytes[0] = 1;
                    bytes[1] = (byte)(bytes[1] % 4);
                }

                _ = TimerRecord.Decode(bytes);
                _ = TimerFiring.Decode(bytes);
            });

    [Fact]
    public void A_timer_firing_round_trips()
    {
        var read = TimerFiring.Decode(TimerFiring.Encode("näme", 1_234_567_890_123, 7));
        Assert.Equal("näme", read?.Name);
        Assert.Equal(1_234_567_890_123, read?.Scheduled.ToUnixTimeMilliseconds());
        Assert.Equal(7, read?.Missed);
        Assert.Null(TimerFiring.Decode("short"u8));
    }
}
