using System.Security.Cryptography;
using System.Text;

namespace Waverless.Hosting.Exports;

/// <summary>Finds the lines of an import that have the same name, by hashes on disk.</summary>
internal sealed class UniqueNames : IDisposable
{
    private readonly SortedFile<(Guid Hash, long Line)> _names = new();

    public void Dispose() => _names.Dispose();

    /// <summary>Records a name that no other line may have within the same space.</summary>
    public void Add(long line, string space, ReadOnlySpan<byte> name)
    {
        var hash = SHA256.HashData([.. Encoding.UTF8.GetBytes(space), 0, .. name]);
        _names.Add((new Guid(hash.AsSpan(0, 16)), line));
    }

    /// <summary>Returns each line that repeats a name, with the first line of that name.</summary>
    public IEnumerable<(long Line, long First)> FindDuplicates(CancellationToken ct)
    {
        var first = (Hash: Guid.Empty, Line: 0L);
        foreach (var name in _names.Read())
        {
            ct.ThrowIfCancellationRequested();
            if (name.Hash == first.Hash)
            {
                yield return (name.Line, first.Line);
            }
            else
            {
                first = name;
            }
        }
    }
}
