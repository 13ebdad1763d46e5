using System.Text;
using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Invocations;

/// <summary>
/// Resolves the key range that a function scans to a partition and a range within that partition. A
/// range without an app prefix refers to the function's home partition. A range with the prefix
/// <c>@other-app/</c> refers to another app, and the returned keys get the same prefix.
/// </summary>
internal readonly struct QualifiedScan
{
    private readonly byte[] _prefix;

    public QualifiedScan(CommitPipeline commits, PartitionId home, KvRange asked)
    {
        if (!QualifiedKey.TrySplit(asked.From.Span, out var app, out var from) || app.IsEmpty)
        {
            _prefix = [];
            Partition = home;
            Range = asked;
            return;
        }

        _prefix = asked.From.Span[..(app.Length + 2)].ToArray();

        // If the end of the range lacks the prefix "@app/", scan to the last key of that app.
        var to = asked.To.Span.StartsWith(_prefix) ? asked.To.Utf8[_prefix.Length..] : default;
        var key = new KvKey(asked.From.Utf8[_prefix.Length..]);
        Partition = commits.PartitionOf(Encoding.ASCII.GetString(app), from);
        Range = asked with { From = key, To = new KvKey(to) };
    }

    /// <summary>Partition that contains the keys.</summary>
    public PartitionId Partition { get; }

    /// <summary>Range within the partition.</summary>
    public KvRange Range { get; }

    /// <summary>
    /// Adds the prefix <c>@other-app/</c> to the keys of a page if the scan reads another app.
    /// </summary>
    public KvPage Qualify(KvPage page)
    {
        if (_prefix.Length == 0)
        {
            return page;
        }

        var prefix = _prefix;
        return new KvPage(
            [.. page.Entries.Select(entry => entry with { Key = Qualify(prefix, entry.Key) })],
            page.Next is { } next ? Qualify(prefix, next) : default(KvKey?)
        );
    }

    public KvKey Qualify(KvKey key) => _prefix is [] ? key : Qualify(_prefix, key);

    private static KvKey Qualify(byte[] prefix, KvKey key) => new((byte[])[.. prefix, .. key.Span]);
}
