using Waverless.Wasm.Binary;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Native;

namespace Waverless.Wasm.Snapshots;

/// <summary>Reads the state of an instance of a <see cref="SnapshotProbe"/>.</summary>
internal sealed unsafe class ProbedInstance
{
    private readonly SnapshotProbe _probe;
    private readonly GuestInstance _instance;
    private readonly Dictionary<long, int> _functions = [];

    /// <summary>Must be called before any code of the guest has run.</summary>
    internal ProbedInstance(SnapshotProbe probe, in GuestInstance instance)
    {
        (_probe, _instance) = (probe, instance);
        if (probe.HasReferences)
        {
            var catalog = probe.Module.Tables.Count - 1;
            InitialTables = [.. Enumerable.Range(0, catalog).Select(ReadTable)];
            foreach (var (index, reference) in ReadTable(catalog).Index())
            {
                _functions[reference] = index;
            }
        }
    }

    /// <summary>The tables before the initialization. Empty if the module cannot change them.</summary>
    internal long[][] InitialTables { get; } = [];

    /// <summary>The instructions that have dropped segments.</summary>
    internal IEnumerable<(Opcode Opcode, int Segment)> Drops =>
        _probe.Drops.Where(drop => ReadGlobal(drop.Value).I32 != 0).Select(drop => drop.Key);

    internal bool HasCalled(string function) =>
        _probe.Calls.TryGetValue(function, out var flag) && ReadGlobal(flag).I32 != 0;

    internal RawValue ReadGlobal(int index) => Get(InstanceLimits.NameOf($"global{index}"));

    /// <summary>Returns the references in a table. 0 is null.</summary>
    internal long[] ReadTable(int index)
    {
        var getter = InstanceLimits.NameOf($"table{index}");
        var size = Get(InstanceLimits.NameOf($"size{index}")).I32;
        return [.. Enumerable.Range(0, size).Select(element => Get(getter, element).I64)];
    }

    internal int FunctionOf(long reference) =>
        _functions.TryGetValue(reference, out var index)
            ? index
            : throw new SnapshotException(
                "the initialization left an exception or an object in a global or table. Set it to null"
            );

    internal ReadOnlySpan<byte> ReadMemory(int index)
    {
        if (!_instance.Find(InstanceLimits.NameOf($"memory{index}"), out var found))
        {
            return [];
        }

        var length = InstanceNative.MemoryLength(_instance.Context, &found.Memory);
        return length <= int.MaxValue
            ? new(InstanceNative.MemoryBytes(_instance.Context, &found.Memory), (int)length)
            : throw SnapshotWriter.TooLarge();
    }

    private RawValue Get(byte[] getter, int argument = 0)
    {
        var value = new RawValue { I32 = argument };
        return _instance.Call(getter, 1, new(ref value), out _)
            ? value
            : throw new SnapshotException("the initialization did not end in time. Shorten it");
    }
}
