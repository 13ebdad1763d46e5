using Waverless.Kv;
using Waverless.Simulation.Clusters;

namespace Waverless.Splitting;

/// <summary>Scratch files that a test can delete, damage or fill.</summary>
internal sealed class FaultyScratch : IScratchFiles
{
    private readonly MemoryScratchFiles _inner = new();
    private readonly List<(string Group, string Name)> _written = [];

    public bool IsFull { get; set; }

    /// <summary>Gives each node of a cluster such files, before the nodes start.</summary>
    public static List<FaultyScratch> AddTo(ClusterSim sim)
    {
        foreach (var node in sim.File)
        {
            sim.Scratch[node.Id.Value] = new FaultyScratch();
        }

        return [.. sim.Scratch.Values.Cast<FaultyScratch>()];
    }

    public static Task AssertNoneLeftAsync(ClusterSim sim) =>
        sim.UntilAsync(() => sim.Nodes.Keys.All(id => sim.Scratch[id].ListGroups().Count == 0));

    public void DeleteAll() => _inner.ListGroups().ToList().ForEach(_inner.Delete);

    /// <summary>Changes a byte of some files, and cuts or zeroes others, as a power failure can.</summary>
    public void Damage(Random random, double chance)
    {
        foreach (var (group, name) in _written.Where(_ => random.NextDouble() < chance))
        {
            using var file = _inner.OpenRead(group, name);
            if (file is not { Length: > 0 })
            {
                continue;
            }

            var bytes = new byte[file.Length];
            file.ReadExactly(bytes);
            var at = random.Next(bytes.Length);
            switch (random.Next(3))
            {
                case 0:
                    bytes[at] ^= (byte)(1 << random.Next(8));
                    break;
                case 1:
                    bytes = bytes[..at];
                    break;
                default:
                    Array.Clear(bytes, at, bytes.Length - at);
                    break;
            }

            using var damaged = _inner.Create(group, name);
            damaged.Write(bytes);
        }
    }

    public Stream Create(string group, string name)
    {
        if (IsFull)
        {
            throw new IOException("No space left on device.");
        }

        _written.Add((group, name));
        return _inner.Create(group, name);
    }

    public Stream? OpenRead(string group, string name) => _inner.OpenRead(group, name);

    public Stream CreateTemporary() => _inner.CreateTemporary();

    public IReadOnlyList<string> ListGroups() => _inner.ListGroups();

    public void Delete(string group) => _inner.Delete(group);
}
