using System.Globalization;

namespace Waverless.Transactions;

/// <summary>
/// A random function for the test of serializability: a few operations on a few keys, each of which
/// depends on all previous reads.
/// </summary>
internal sealed class RandomProgram(int id, (int What, int Key)[] steps)
{
    public const int Keys = 4;

    public int Id => id;

    /// <summary>Runs the program. Returns everything that it has read.</summary>
    public async Task<string> RunAsync(IProgramStore store)
    {
        var seen = string.Create(CultureInfo.InvariantCulture, $"{id}:");
        foreach (var (what, key) in steps)
        {
            var name = string.Create(CultureInfo.InvariantCulture, $"k_{key}");
            switch (what)
            {
                case 0 or 1:
                    seen += await store.GetAsync(name) ?? "-";
                    break;
                case 2:
                    seen += $"[{await store.ScanAsync()}]";
                    break;
                case 3:
                    seen += await store.ClaimAsync(name, Digest(seen)) ? "+" : "!";
                    break;
                case 4:
                    await store.DeleteAsync(name);
                    break;
                default:
                    await store.SetAsync(name, Digest(seen));
                    break;
            }
        }

        return seen;
    }

    public override string ToString() => $"{id}({string.Join(' ', steps)})";

    /// <summary>Returns a short hash (FNV-1a).</summary>
    private static string Digest(string seen)
    {
        var hash = 2166136261;
        foreach (var letter in seen)
        {
            hash = (hash ^ letter) * 16777619;
        }

        return hash.ToString("x", CultureInfo.InvariantCulture);
    }
}

/// <summary>Operations of a program, implemented by the real store and by the model.</summary>
internal interface IProgramStore
{
    Task<string?> GetAsync(string key);

    /// <summary>Returns all keys with their values.</summary>
    Task<string> ScanAsync();

    Task SetAsync(string key, string value);

    Task DeleteAsync(string key);

    /// <summary>Writes a key if it does not exist. Returns whether it was written.</summary>
    Task<bool> ClaimAsync(string key, string value);
}
