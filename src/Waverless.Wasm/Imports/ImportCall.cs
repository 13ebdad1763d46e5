using Waverless.Wasm.Instances;
using Waverless.Wasm.Native;
using Waverless.Wasm.Platform;

namespace Waverless.Wasm.Imports;

/// <summary>One call of an imported function. The function takes its arguments in their order.</summary>
internal ref struct ImportCall(
    GuestContext guest,
    ImportFunction function,
    ReadOnlySpan<RawValue> values
)
{
    internal const int Absent = (int)PlatformError.Absent;

    private readonly ReadOnlySpan<RawValue> _values = values;
    private readonly GuestMemory _memory = guest.Memory;
    private ImportResult? _result;
    private GuestBatch? _batch;
    private bool _isSingleWrite;
    private int _next;

    internal readonly GuestContext Guest => guest;

    internal readonly ImportHandles Handles => guest.States.Get<ImportHandles>();

    internal ImportResult Result => _result ??= guest.States.Get<ImportResult>();

    /// <summary>What follows if this call fails and the guest ignores the error.</summary>
    internal FailureImpact Impact { get; set; }

    internal int I32() => _values[_next++].I32;

    internal long I64() => _values[_next++].I64;

    internal double F64() => _values[_next++].F64;

    internal Span<byte> Bytes()
    {
        _next += 2;
        return RangeAt(_next - 2);
    }

    internal string Text()
    {
        var name = function.NameAt(_next);
        return GuestArguments.Text(Bytes(), name);
    }

    internal ImportOptions Options(params ReadOnlySpan<Field> known) => new(Bytes(), known);

    /// <summary>Returns the memory of the last argument, an address. Empty if the address is 0.</summary>
    internal readonly Span<byte> Address(int length) =>
        _values[^1].I32 == 0
            ? default
            : _memory.Range(
                _values[^1].I32,
                length,
                function.Name,
                function.NameAt(_values.Length - 1)
            );

    internal readonly Span<byte> RangeAt(int index) =>
        _memory.Range(
            _values[index].I32,
            _values[index + 1].I32,
            function.Name,
            function.NameAt(index)
        );

    internal void BeginWrite()
    {
        GuestFailures.ThrowIfUnhandled(guest);
        Impact = FailureImpact.BlocksSuccess;
    }

    /// <summary>Takes the batch of a write. Call <see cref="EndWrite"/> after adding the write.</summary>
    internal GuestBatch Batch(bool isOptional = true)
    {
        BeginWrite();
        var handle = I32();
        _isSingleWrite = isOptional && handle == 0;
        return _batch = _isSingleWrite
            ? GuestBatch.Single(guest)
            : Handles.Get<GuestBatch>(handle, "batch");
    }

    internal readonly int EndWrite()
    {
        if (_isSingleWrite)
        {
            _batch!.CommitSingle();
        }

        return 0;
    }

    /// <summary>Passes <see cref="Result"/> to the guest, and returns its length.</summary>
    internal int Return(bool isPresent = true)
    {
        if (!isPresent)
        {
            return Absent;
        }

        var result = Result;
        result.IsPending = !result.Buffer.Written.TryCopyTo(RangeAt(function.OutIndex));
        return result.Buffer.Length;
    }

    internal int Return(string? text) => Return(Result.Text(text));

    /// <summary>Records an error, and returns its code.</summary>
    internal readonly int Fail(PlatformFailure failure)
    {
        if (!_isSingleWrite && _batch is { } incomplete)
        {
            incomplete.Failure ??= failure;
        }

        GuestFailures.Of(guest).Record(failure, Impact, function.Name);
        return (int)failure.Error;
    }
}
