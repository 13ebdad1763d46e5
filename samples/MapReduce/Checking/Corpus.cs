using System.Globalization;

namespace MapReduceSample;

/// <summary>A file of random documents, and what its index must contain.</summary>
internal sealed class Corpus
{
    private const int Words = 50_000;
    private const int WordsPerDocument = 1_000;

    private readonly Dictionary<string, IdList> _expected = [];

    public Corpus(string path, long bytes)
    {
        Path = path;
        var random = new Random(1);
        var words = Enumerable
            .Range(0, Words)
            .Select(rank =>
                random.GetString("abcdefghijklmnopqrstuvwxyz", 2 + (int)Math.Log(rank + 1, 4))
            )
            .ToArray();
        using var file = new StreamWriter(path);
        for (var id = 1; file.BaseStream.Position < bytes; id++)
        {
            file.Write(id.ToString(CultureInfo.InvariantCulture));
            for (var position = 0; position < WordsPerDocument; position++)
            {
                // As in natural language, the frequency of a word falls with its rank.
                var word = words[(int)Math.Pow(Words, random.NextDouble()) - 1];
                file.Write(position == 0 ? '\t' : ' ');
                file.Write(word);
                ref var ids =
                    ref System.Runtime.InteropServices.CollectionsMarshal.GetValueRefOrAddDefault(
                        _expected,
                        word,
                        out _
                    );
                ids = ids.Last == id ? ids : ids.Add(id);
            }

            file.Write('\n');
        }
    }

    public string Path { get; }

    public int WordCount => _expected.Count;

    /// <summary>Returns whether a line of an index has exactly the ids of its word, in their order.</summary>
    public bool Contains(string line)
    {
        var tab = line.IndexOf('\t', StringComparison.Ordinal);
        var text = line.AsSpan(tab + 1);
        var found = default(IdList);
        foreach (var id in text.Split(' '))
        {
            found = found.Add(int.Parse(text[id], CultureInfo.InvariantCulture));
        }

        return _expected.GetValueOrDefault(line[..tab]) == found;
    }

    private readonly record struct IdList(int Count, int Last, long Hash)
    {
        public IdList Add(int id) => new(Count + 1, id, unchecked((Hash * 1_000_003) + id));
    }
}
