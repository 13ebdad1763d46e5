using Waverless.Apps;
using Waverless.Compatibility;
using Waverless.Debouncing;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Timers;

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
    [InlineData("1.1.0", false, 8)]
    [InlineData("1.2.0", true, 7)]
    public void Golden_records_are_read_and_written_unchanged(
        string release,
        bool hasTags,
        int count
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
            expected = expected with { Context = expected.Context with { PrefersTags = hasTags } };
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
            Assert.Equal(line[1], Convert.ToHexStringLower(expected.ToBytes()));
            Assert.Equal(line[1], Convert.ToHexStringLower(read.ToBytes()));
            Assert.Null(EventRecord.Decode(read.ToBytes().AsSpan(..^1)));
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

    [Theory]
    [InlineData("flow", 0, 0)]
    [InlineData("debounced-message", 1, 0)]
    [InlineData("debounced-key", 1, 0)]
    [InlineData("tenant", 1, 2)]
    [InlineData("caller", 2, 2)]
    public void Work_is_refused_while_a_node_would_misread_it(
        string name,
        int eventLevel,
        int timerLevel
    )
    {
        var (events, timers) = (new Commit(), new Commit());
        events.AddEvent(
            EventCondition.Always,
            default,
            null,
            "f"u8,
            EventState.Ready,
            0,
            128,
            Records[name]
        );
        var timer = new TimerRecord
        {
            Function = "f",
            When = FunctionTimer.Every(TimeSpan.FromHours(1)),
            Context = Records[name].Context,
        };
        TimerChange.Set(timers, TimerKeys.TimerOf("t", null), timer, 1);
        var rules = new Plugins();
        rules.Add(new TimerWrites(), new DebounceFormat());
        foreach (var level in Enum.GetValues<FormatLevel>())
        {
            var gate = new FormatGate
            {
                FindOldest = () => level < FormatGate.Level ? new(level, "") : null,
            };
            Assert.Equal((int)level >= eventLevel, gate.Check(events, rules) is null);
            Assert.Equal((int)level >= timerLevel, gate.Check(timers, rules) is null);
        }
    }

    private static EventRecord With(params (BaggageTag, string)[] values) =>
        Plain with
        {
            Context = Plain.Context with { Baggage = new(values) },
        };
}
