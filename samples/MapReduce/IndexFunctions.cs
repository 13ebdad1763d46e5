using System.Runtime.InteropServices;
using System.Text;
using Waverless.Apps;
using Waverless.Functions;
using Waverless.Splitting;

namespace MapReduceSample;

/// <summary>Builds an inverted index. Each line of the input is an id, a tab and words.</summary>
[Functions("index")]
public static class IndexFunctions
{
    /// <summary>Returns a line for each word in a part, with the ids of its documents.</summary>
    [HttpTrigger(HttpVerb.Post), Split(Key = "documents_{run}")]
    public static string Map(Stream part)
    {
        var postings = new Postings();
        using var documents = new StreamReader(part);
        while (documents.ReadLine() is { } document)
        {
            var tab = document.IndexOf('\t', StringComparison.Ordinal);
            var words = document.AsSpan(tab + 1);
            foreach (var word in words.Split(' '))
            {
                postings.Add(words[word], ids: document.AsSpan(0, tab));
            }
        }

        return postings.ToString();
    }

    /// <summary>Joins the lines of each word in a share. They arrive in the order of the parts.</summary>
    [Gather("map", Shares = 256, Output = "words_{run}_{share}")]
    public static string Reduce(Stream share)
    {
        var postings = new Postings();
        using var lines = new StreamReader(share);
        while (lines.ReadLine() is { } line)
        {
            var tab = line.IndexOf('\t', StringComparison.Ordinal);
            postings.Add(line.AsSpan(0, tab), ids: line.AsSpan(tab + 1));
        }

        return postings.ToString();
    }

    /// <summary>Lists of ids by word.</summary>
    private sealed class Postings
    {
        private readonly Dictionary<string, List<char>> _ids = [];

        public void Add(ReadOnlySpan<char> word, ReadOnlySpan<char> ids)
        {
            var byWord = _ids.GetAlternateLookup<ReadOnlySpan<char>>();
            if (!byWord.TryGetValue(word, out var list))
            {
                list = [];
                byWord[word] = list;
            }

            // A word can occur several times in a document.
            var known = CollectionsMarshal.AsSpan(list);
            if (!known[(known.LastIndexOf(' ') + 1)..].SequenceEqual(ids))
            {
                list.Add(' ');
                list.AddRange(ids);
            }
        }

        public override string ToString()
        {
            var lines = new StringBuilder();
            foreach (var (word, list) in _ids)
            {
                lines
                    .Append(word)
                    .Append('\t')
                    .Append(CollectionsMarshal.AsSpan(list)[1..])
                    .Append('\n');
            }

            return lines.ToString();
        }
    }
}
