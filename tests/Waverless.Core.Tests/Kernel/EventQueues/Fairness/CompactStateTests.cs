using Waverless.Kv;
using Waverless.Kv.Transfer;

namespace Waverless.Events;

/// <summary>Compares the compact forms for keys and tenants with plain models.</summary>
public sealed class CompactStateTests
{
    private readonly Random _random = new(1);

    [Fact]
    public void Ready_events_leave_in_commit_order_after_any_additions_and_removals()
    {
        var (ready, model) = (default(ReadyEvents), new SortedList<int, PendingEvent>());
        var record = new EventRecord { Kind = EventKind.Message };
        var all = Enumerable
            .Range(0, 12)
            .Select(at => new PendingEvent(
                new("app", 0),
                new(0, 0, 1, at),
                EventState.Ready,
                record
            ))
            .ToList();
        for (var step = 0; step < 10_000; step++)
        {
            var at = _random.Next(all.Count);
            switch (_random.Next(5))
            {
                case 0 when model.Count > 0:
                    Assert.Same(model.Values[0], ready.Dequeue());
                    model.RemoveAt(0);
                    break;
                case > 1 when model.TryAdd(at, all[at]):
                    ready.Add(all[at]);
                    break;
                default:
                    Assert.Equal(model.Remove(at), ready.Remove(all[at]));
                    break;
            }

            Assert.Equal(model.Count, ready.Count);
        }
    }

    [Fact]
    public void A_context_keeps_its_key_and_tenant_apart_after_any_changes()
    {
        string?[] texts = [null, null, "a", "b"];
        BaggageTag[] tags = [BaggageTag.Caller, BaggageTag.Tenant, BaggageTag.Hops];
        var (context, model) = (new WorkContext(), new string?[5]);
        for (var step = 0; step < 2_000; step++)
        {
            var at = _random.Next(model.Length);
            var text = model[at] = texts[_random.Next(texts.Length)];
            context = at switch
            {
                3 => context with { FairnessKey = text },
                4 => context with { Trace = new() { State = text } },
                _ => context with { Baggage = context.Baggage.With(tags[at], text) },
            };

            Assert.Equal((model[3], model[4]), (context.FairnessKey, context.TraceState));
            Assert.Equal(
                tags.Zip(model)
                    .Where(one => one.Second is not null)
                    .Select(one => (one.First, one.Second!)),
                context.Baggage.Values
            );
            Assert.Equal(context, ContextCodec.Decode(ContextCodec.Encode(context)));
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(200)]
    public void A_commit_checks_the_fence_that_a_lockout_writes(int length)
    {
        var (tenant, expected, actual) = (new string('t', length), new Commit(), new Commit());
        expected.RequireOpen(new DataScope(null, tenant).FenceKey, 7);
        DataScope.RequireOpen(actual, tenant, 7);
        Assert.Equal(expected.Encoded, actual.Encoded);
    }

    [Fact]
    public void A_tenant_adds_only_its_name_to_the_memory_of_an_event()
    {
        var buffer = new byte[256];
        _ = (BytesFor("acme"), BytesFor(null));
        Assert.InRange(BytesFor("acme") - BytesFor(null), 0, 32);

        long BytesFor(string? tenant)
        {
            var before = GC.GetAllocatedBytesForCurrentThread();
            var record = new EventRecord
            {
                Kind = EventKind.Message,
                PartitionKey = tenant,
                Context = default(WorkContext).InTenant(tenant).For(tenant),
            };
            var encoded = buffer.AsSpan(0, record.EncodedBytes);
            record.Encode(encoded);
            GC.KeepAlive(EventRecord.Decode(encoded)!.Inherited.Baggage.Tenant);
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }
}
