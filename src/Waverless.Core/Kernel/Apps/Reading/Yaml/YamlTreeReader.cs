using System.Collections.Immutable;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Waverless.Apps.Reading;

/// <summary>
/// Builds a tree from a YAML document. Anchors, aliases, tags, duplicate keys, keys that are not
/// scalars, and files with several documents are rejected. Depth and size are limited.
/// </summary>
internal sealed class YamlTreeReader
{
    /// <summary>
    /// Maximum nesting depth of mappings and lists. A valid manifest needs at most 8 levels.
    /// </summary>
    public const int DepthMax = 16;

    /// <summary>Maximum length of a key or value in characters.</summary>
    public const int ScalarLengthMax = 8_192;

    private readonly Parser _parser;
    private readonly ErrorList _errors;
    private readonly string _text;
    private readonly string _content;
    private int _depth;

    private YamlTreeReader(string text, ErrorList errors, string content)
    {
        _text = text;
        _content = content;
        _parser = new Parser(new StringReader(text));
        _errors = errors;
    }

    /// <summary>
    /// Reads a document. Adds errors to the list and returns null if the document is not valid.
    /// </summary>
    /// <param name="text">Text of the document.</param>
    /// <param name="errors">List that receives the errors.</param>
    /// <param name="content">
    /// Expected content of the file, for the error message about an empty file.
    /// </param>
    public static YamlNode? Read(
        string text,
        ErrorList errors,
        string content = "an app with functions"
    )
    {
        var reader = new YamlTreeReader(text, errors, content);
        try
        {
            return reader.ReadStream();
        }
        catch (YamlException) when (YamlMistake.Find(text) is { } usual)
        {
            errors.Add(usual.Line, usual.Column, usual.Message, usual.Expected);
        }
        catch (YamlException fault)
        {
            errors.Add(
                (int)fault.Start.Line,
                (int)fault.Start.Column,
                "The file is not valid YAML: " + fault.Message.TrimEnd('.')
            );
        }
        catch (InvalidYamlException refused)
        {
            errors.Add(refused.Line, refused.Column, refused.Message, refused.Expected);
        }
        catch (Exception fault) when (fault is not OutOfMemoryException)
        {
            // The parser can throw various exceptions for malformed text. All of them are reported
            // as an error in the manifest.
            var at = reader.CurrentPosition();
            errors.Add(at.Line, at.Column, "The file is not valid YAML: " + fault.Message);
        }

        return null;
    }

    private (int Line, int Column) CurrentPosition() =>
        _parser.Current is { } current
            ? ((int)current.Start.Line, (int)current.Start.Column)
            : (1, 1);

    private YamlNode? ReadStream()
    {
        Next<StreamStart>();
        if (Next() is StreamEnd)
        {
            _errors.Add(1, 1, "The file is empty", _content);
            return null;
        }

        Next();
        var root = ReadNode();
        Next<DocumentEnd>();
        if (Next() is not StreamEnd)
        {
            throw CreateError("The file contains a second document", "one document");
        }

        return root;
    }

    private YamlNode ReadNode()
    {
        var current = _parser.Current;
        if (current is AnchorAlias)
        {
            throw CreateError(
                "Aliases are not allowed in a manifest, and a value that begins with '*' is an alias",
                $"the value in quotes: {QuoteCurrent()}"
            );
        }

        if (current is NodeEvent { Anchor.IsEmpty: false })
        {
            throw CreateError("Anchors are not allowed in a manifest", "a value without '&'");
        }

        if (current is NodeEvent { Tag.IsEmpty: false })
        {
            throw CreateError("Tags are not allowed in a manifest", "a value without '!'");
        }

        return current switch
        {
            Scalar scalar => ReadScalar(scalar),
            SequenceStart => ReadSequence(),
            MappingStart => ReadMapping(),
            _ => throw CreateError("This is not a value", "a value, a list or a mapping"),
        };
    }

    private string QuoteCurrent()
    {
        var (line, column) = CurrentPosition();
        return YamlMistake.Quote(_text, line, column);
    }

    private YamlScalar ReadScalar(Scalar scalar)
    {
        if (scalar.Value.Length > ScalarLengthMax)
        {
            throw CreateError(
                $"A string of {scalar.Value.Length} characters is too long",
                $"at most {ScalarLengthMax}"
            );
        }

        var (line, column) = CurrentPosition();
        return new YamlScalar(scalar.Value, scalar.Style == ScalarStyle.Plain, line, column);
    }

    private YamlSequence ReadSequence()
    {
        var (line, column) = CurrentPosition();
        IncreaseDepth();
        var items = ImmutableArray.CreateBuilder<YamlNode>();
        while (Next() is not SequenceEnd)
        {
            items.Add(ReadNode());
        }

        _depth--;
        return new YamlSequence(items.ToImmutable(), line, column);
    }

    private YamlMapping ReadMapping()
    {
        var (line, column) = CurrentPosition();
        IncreaseDepth();
        var entries = ImmutableArray.CreateBuilder<YamlEntry>();
        var first = new Dictionary<string, YamlScalar>(StringComparer.Ordinal);
        while (Next() is not MappingEnd)
        {
            if (ReadNode() is not YamlScalar key)
            {
                throw new InvalidYamlException(
                    "A key is a list or a mapping",
                    "a word; a key that begins with '{' needs quotes",
                    line,
                    column
                );
            }

            CheckKey(key);
            Next();
            var value = ReadNode();
            if (first.TryAdd(key.Value, key))
            {
                entries.Add(new YamlEntry(key, value));
            }
            else
            {
                var earlier = first[key.Value].Line;
                _errors.Add(key, $"The key {key.Kind} was already used on line {earlier}");
            }
        }

        _depth--;
        return new YamlMapping(entries.ToImmutable(), line, column);
    }

    /// <summary>
    /// Reports an error if an unquoted key contains an invisible character. No valid name contains
    /// such a character.
    /// </summary>
    private void CheckKey(YamlScalar key)
    {
        if (key.IsPlain && InvisibleCharacter.Find(key.Value) is >= 0 and var at)
        {
            var name = InvisibleCharacter.Describe(key.Value[at]);
            var place = key with { Column = key.Column + at };
            _errors.AddIneffective(
                place,
                $"The key {key.Kind} contains {name}",
                "the key without it"
            );
        }
    }

    private void IncreaseDepth()
    {
        if (++_depth > DepthMax)
        {
            throw CreateError("The nesting is too deep", $"at most {DepthMax} levels");
        }
    }

    private ParsingEvent Next() =>
        _parser.MoveNext()
            ? _parser.Current!
            : throw CreateError("The file ends unexpectedly", null);

    private void Next<T>()
        where T : ParsingEvent
    {
        if (Next() is not T)
        {
            throw CreateError("The file ends in the middle of a value", null);
        }
    }

    private InvalidYamlException CreateError(string message, string? expected)
    {
        var (line, column) = CurrentPosition();
        return new InvalidYamlException(message, expected, line, column);
    }
}

/// <summary>
/// Thrown when a manifest exceeds a limit or uses a YAML feature that is not allowed.
/// </summary>
internal sealed class InvalidYamlException(string message, string? expected, int line, int column)
    : Exception(message)
{
    public string? Expected { get; } = expected;

    public int Line { get; } = line;

    public int Column { get; } = column;
}
