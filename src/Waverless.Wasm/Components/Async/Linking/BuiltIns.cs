using System.Buffers.Binary;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Components.Parsing;
using Waverless.Wasm.Native;

namespace Waverless.Wasm.Components.Async;

/// <summary>Implements the built-ins of the asynchronous ABI.</summary>
internal static class BuiltIns
{
    private const int BackpressureMax = ushort.MaxValue;

    /// <param name="function">The definition.</param>
    /// <param name="type">The stream, the future or the task's result. Null if there is none.</param>
    /// <param name="options">The definition's options.</param>
    internal static PartImport Bind(BuiltInFunction function, WitType? type, PartOptions options)
    {
        var (signature, call) = function.Kind switch
        {
            >= BuiltIn.StreamNew and <= BuiltIn.FutureDropWritable => BindChannel(
                function.Kind,
                type!,
                options
            ),
            BuiltIn.StreamForward or BuiltIn.FutureForward => ("ii:", BindForward(type!)),
            >= BuiltIn.WaitableSetNew and <= BuiltIn.WaitableJoin => BindSet(function, options),
            _ => BindTask(function, type, options),
        };
        return new(function.Name, options.Part, signature, call)
        {
            StaysInPart =
                function.Kind
                    is BuiltIn.ContextGet
                        or BuiltIn.ContextSet
                        or BuiltIn.BackpressureInc
                        or BuiltIn.BackpressureDec,
        };
    }

    /// <summary>Returns a core function that takes one number and has no result.</summary>
    internal static PartCall Consume(Action<Part, uint> action) =>
        (part, slots) =>
        {
            action(part, (uint)slots[0].I32);
            return default;
        };

    private static (string, PartCall) BindTask(
        BuiltInFunction function,
        WitType? type,
        PartOptions options
    )
    {
        var slot = (int)function.Slot;
        return function.Kind switch
        {
            BuiltIn.TaskReturn => ($"{CallBinder.Flatten(type, WitType.FlatMax)}:", Return),
            BuiltIn.TaskCancel => (":", Cancel),
            BuiltIn.ContextGet => (":i", (part, _) => part.Context[slot]),
            BuiltIn.ContextSet => ("i:", (part, slots) => part.Context[slot] = slots[0].I32),
            BuiltIn.BackpressureInc => (":", (part, _) => AddBackpressure(part, 1)),
            BuiltIn.BackpressureDec => (":", (part, _) => AddBackpressure(part, -1)),
            BuiltIn.ThreadYield => (
                ":i",
                (_, _) =>
                    new Suspension(null, isCancelled => isCancelled ? 1 : 0, function.IsCancellable)
            ),
            BuiltIn.SubtaskCancel => (
                "i:i",
                (part, slots) =>
                    part.GetSubtask((uint)slots[0].I32).RequestCancellation(options.IsAsync)
            ),
            _ => ("i:", Consume(DropSubtask)),
        };

        Outcome Return(Part part, ReadOnlySpan<RawValue> slots)
        {
            part.Task!.Return(type, options, slots);
            return default;
        }

        static Outcome Cancel(Part part, ReadOnlySpan<RawValue> slots)
        {
            part.Task!.Cancel();
            return default;
        }

        static void DropSubtask(Part part, uint handle)
        {
            part.GetSubtask(handle).Drop();
            part.Handles.Remove(Waitable.HandleType, handle);
        }
    }

    private static Outcome AddBackpressure(Part part, int change) =>
        (uint)(part.Backpressure += change) <= BackpressureMax
            ? default(Outcome)
            : throw new AbiException($"the backpressure is not between 0 and {BackpressureMax}");

    private static (string, PartCall) BindSet(BuiltInFunction function, PartOptions options)
    {
        return function.Kind switch
        {
            BuiltIn.WaitableSetNew => (
                ":i",
                (part, _) => part.Handles.Add(WaitableSet.HandleType, new WaitableSet())
            ),
            BuiltIn.WaitableSetWait => ("ii:i", Wait),
            BuiltIn.WaitableSetPoll => ("ii:i", Poll),
            BuiltIn.WaitableSetDrop => ("i:", Consume(Drop)),
            _ => ("ii:", Join),
        };

        Outcome Wait(Part part, ReadOnlySpan<RawValue> slots)
        {
            var set = part.GetSet((uint)slots[0].I32);
            var address = (uint)slots[1].I32;
            set.Waiters++;
            return new Suspension(
                () => set.HasEvent,
                isCancelled =>
                {
                    set.Waiters--;
                    return Store(part, set.TakeEvent(isCancelled), address);
                },
                function.IsCancellable
            );
        }

        Outcome Poll(Part part, ReadOnlySpan<RawValue> slots)
        {
            var set = part.GetSet((uint)slots[0].I32);
            part.Run.Loop.RunArrived();
            return Store(
                part,
                set.TakeEvent(part.Task!.TakeCancellation(function.IsCancellable)),
                (uint)slots[1].I32
            );
        }

        long Store(Part part, GuestEvent news, uint address)
        {
            var values = new PartValues(part, options);
            values.Check(address, WitType.Primitive(WitKind.U32), count: 2);
            var target = values.Memory.Slice(address, sizeof(ulong));
            BinaryPrimitives.WriteUInt64LittleEndian(
                target,
                news.Handle | ((ulong)news.Payload << 32)
            );
            return (long)news.Code;
        }

        static void Drop(Part part, uint handle) =>
            ((WaitableSet)part.Handles.Remove(WaitableSet.HandleType, handle)).CheckUnused();

        static Outcome Join(Part part, ReadOnlySpan<RawValue> slots)
        {
            var set = slots[1].I32 == 0 ? null : part.GetSet((uint)slots[1].I32);
            part.GetWaitable((uint)slots[0].I32).Join(set);
            return default;
        }
    }

    private static PartCall BindForward(WitType type) =>
        (part, slots) =>
        {
            var source = part.TakeEnd(type, isWritable: false, (uint)slots[0].I32);
            var target = part.TakeEnd(type, isWritable: true, (uint)slots[1].I32);
            Channel.Forward(source, target);
            return default;
        };

    private static (string, PartCall) BindChannel(BuiltIn kind, WitType type, PartOptions options)
    {
        var isFuture = type.Kind == WitKind.Future;
        var operation = isFuture ? kind - (BuiltIn.FutureNew - BuiltIn.StreamNew) : kind;
        var isWritable =
            operation
            is BuiltIn.StreamWrite
                or BuiltIn.StreamCancelWrite
                or BuiltIn.StreamDropWritable;
        return operation switch
        {
            BuiltIn.StreamNew => (":I", Create),
            BuiltIn.StreamRead or BuiltIn.StreamWrite => (isFuture ? "ii:i" : "iii:i", Copy),
            BuiltIn.StreamCancelRead or BuiltIn.StreamCancelWrite => (
                "i:i",
                (part, slots) => EndOf(part, slots).Cancel(options.IsAsync)
            ),
            _ => ("i:", Consume(Drop)),
        };

        ChannelEnd EndOf(Part part, ReadOnlySpan<RawValue> slots) =>
            part.GetEnd(type, isWritable, (uint)slots[0].I32);

        Outcome Create(Part part, ReadOnlySpan<RawValue> slots)
        {
            var channel = new Channel();
            long readable = part.Add(new ChannelEnd(channel, type, isWritable: false));
            long writable = part.Add(new ChannelEnd(channel, type, isWritable: true));
            return readable | (writable << 32);
        }

        Outcome Copy(Part part, ReadOnlySpan<RawValue> slots) =>
            EndOf(part, slots)
                .Copy(
                    new(part, options),
                    (uint)slots[1].I32,
                    isFuture ? 1 : (uint)slots[2].I32,
                    options.IsAsync
                );

        void Drop(Part part, uint handle)
        {
            part.GetEnd(type, isWritable, handle).Drop();
            part.Handles.Remove(Waitable.HandleType, handle);
        }
    }
}
