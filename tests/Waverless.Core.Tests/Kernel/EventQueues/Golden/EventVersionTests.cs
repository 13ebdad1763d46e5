namespace Waverless.Events;

/// <summary>The golden files contain records as each release stores them. Never change their lines.</summary>
public sealed class EventVersionTests
{
    private static readonly EventRecord Plain = new()
    {
        Kind = EventKind.Message,
        Payload = new byte[] { 7 },
        CreatedMs = 1000,
        Trace = new(1, 2, 3, 1),
    };

    private static readonly Dictionary<string, EventRecord> Records = new()
    {
        ["plain"] = Plain,
        ["failed"] = Plain with
        {
            Attempt = 1,
            LastError = "no",
            Errors = [new(1, 5, ErrorClass.Other, "no")],
        },
        ["keyed"] = Plain with { PartitionKey = "a,ü" },
        ["flow"] = Plain with
        {
            PartitionKey = "p",
            Context = Plain.Context.OrImplied("f") with { Priority = 64 },
        },
        ["tenant"] = With((BaggageTag.Scoped, "tenant=x")) with
        {
            Trace = Plain.Trace with { State = "a=1" },
        },
        ["due"] = Plain with { Timing = new DueTiming(5000) },
        ["debounced-message"] = Plain with { Timing = new DebounceTiming(64, 2000, 9000) },
        ["debounced-key"] = Plain with
        {
            Kind = EventKind.KeySet,
            KeyRevision = 4,
            Timing = new DebounceTiming(64, 2000, 9000),
        },
        ["caller"] = With(
            (BaggageTag.Header, "h v w"),
            (BaggageTag.Caller, "ann"),
            (BaggageTag.Culture, "de fr")
        ),
    };

    [Theory]
    [InlineData("1.1.0", 8, false)]
    [InlineData("1.2.0", 7, true)]
    public void Golden_records_are_read_and_those_of_the_current_version_are_written_unchanged(
        string release,
        int count,
        bool isCurrent
    )
    {
        var lines = File.ReadAllLines(
            Path.Combine(
                AppContext.BaseDirectory,
                $"Kernel/EventQueues/Golden/records-{release}.txt"
            )
        );
        Assert.Equal(count, lines.Length);
        foreach (var line in lines.Select(line => line.Split(' ')))
        {
            var expected = Records[line[0]];
            if (!isCurrent && expected.Timing is DebounceTiming timing)
            {
                expected = expected with { Timing = timing with { IsUntagged = true } };
            }

            var read = EventRecord.Decode(Convert.FromHexString(line[1]))!;

            Assert.Equal(
                expected,
                read with
                {
                    Key = default,
                    Payload = expected.Payload,
                    Errors = expected.Errors,
                }
            );
            Assert.Equal(expected.ToBytes(), read.ToBytes());
            Assert.Null(EventRecord.Decode(Convert.FromHexString(line[1]).AsSpan(..^1)));
            if (isCurrent)
            {
                Assert.Equal(line[1], Convert.ToHexStringLower(expected.ToBytes()));
            }
        }
    }

    [Fact]
    public void An_unknown_optional_value_is_passed_on_and_a_required_one_is_refused()
    {
        var later = With((BaggageTag.Header, "h v"), ((BaggageTag)900, "later"));
        Assert.Equal(later.Context.Baggage, EventRecord.Decode(later.ToBytes())!.Inherited.Baggage);
        Assert.Null(EventRecord.Decode(With(((BaggageTag)901, "later")).ToBytes()));
        Assert.Null(ContextCodec.Decode([21, 0]));
        Assert.NotNull(ContextCodec.Decode([22, 0]));
    }

    private static EventRecord With(params (BaggageTag, string)[] values) =>
        Plain with
        {
            Context = Plain.Context with { Baggage = new(values) },
        };
}
