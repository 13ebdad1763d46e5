using System.Globalization;
using System.Text.RegularExpressions;

namespace Waverless.Scripts.CSharp.Generated;

/// <summary>Writes random C# methods that always end, and pass their values to <c>Note</c>.</summary>
/// <remarks>
/// In a pattern, <c>#x</c> is replaced by the rule x, and <c>@x</c> by a variable of that rule's type.
/// <c>#n</c> is a number, <c>#z</c> an integer, and <c>#T</c> any type, each of one type per pattern.
/// <c>`x</c> is the name of the type, and <c>¤</c> a unique number. No expression is constant, because
/// the compiler rejects constants that overflow.
/// </remarks>
internal sealed partial class ProgramGenerator(int seed)
{
    private const string Integers = "iiilluUyh";
    private const string Numbers = Integers + "ddfm";
    private const string Values = Numbers + "bsppqo";

    private static readonly Dictionary<char, (string Name, string Start)> Types = new()
    {
        ['i'] = ("int", "n % 23 - 7"),
        ['l'] = ("long", "Longs[n % 11]"),
        ['u'] = ("uint", "(uint)Longs[n % 7]"),
        ['U'] = ("ulong", "(ulong)Longs[n % 10]"),
        ['y'] = ("byte", "(byte)n"),
        ['h'] = ("short", "(short)(n * 997)"),
        ['d'] = ("double", "Doubles[n % 13]"),
        ['f'] = ("float", "n / 7f - 9"),
        ['m'] = ("decimal", "n * 1.19m"),
        ['b'] = ("bool", "n % 3 == 0"),
        ['s'] = ("string", "\"aB\" + n"),
        ['p'] = ("Pair", "new(n, n / 3.0, 7)"),
        ['q'] = ("int?", "n % 4 == 0 ? null : n"),
        ['o'] = ("object", "n"),
    };

    private static readonly string[] AnyType = Split(
        """
        #b ? #T : #T ¦ Same(#T) ¦ @T = #T ¦ (object)#T ¦ new Cell<`T>(#T).Get() ¦ (#T, #n).Item1
        #i switch { < 0 => #T, 1 or 2 => @T, _ when #b => @T, _ => #T } ¦ @o is 1 ? default : #T
        """
    );

    private static readonly string[] Arithmetic = Split(
        """
        #T + #T ¦ #T - #T ¦ #T * #T ¦ #T / #T ¦ #T % #T ¦ #T + #k ¦ #T * #k ¦ #T / #k ¦ #T % #k ¦ #k - #T
        #n ¦ #n ¦ #n ¦ checked((`T)#n) ¦ checked(#T + #T) ¦ checked(#T * #T) ¦ checked(#T - #T)
        @T++ ¦ --@T ¦ @T += #T ¦ Math.Max(#T, #T) ¦ Math.Min(#T, #T) ¦ Square(#T) ¦ Abs(#T)
        `T.CreateSaturating(#n) ¦ @T = `T.MaxValue ¦ @T = `T.MinValue ¦ @T = #k ¦ @T = 0
        """
    );

    private static readonly string[] Bits = Split(
        """
        #T & #T ¦ #T | #T ¦ #T ^ #T ¦ ~#T ¦ #T << #i ¦ #T >> #i ¦ #T >>> #k ¦ #T << #k ¦ #T >> #k
        `T.RotateLeft(#T, #i) ¦ `T.RotateRight(#T, #k)
        `T.PopCount(#T) ¦ `T.LeadingZeroCount(#T)
        """
    );

    private static readonly Dictionary<char, string[]> Rules = new()
    {
        ['k'] = Split("1 ¦ 2 ¦ 3 ¦ 7 ¦ 8 ¦ 31 ¦ 32 ¦ 33 ¦ 64 ¦ 100 ¦ 255"),
        ['c'] = Split("< ¦ <= ¦ > ¦ >= ¦ == ¦ !="),
        ['i'] = Split(
            """
            -#i ¦ a[#i & 3] ¦ a[#i] ¦ #s.Length ¦ #s[#i & 3] ¦ #p.A ¦ @p.Bump() ¦ Bump(#p) ¦ #q ?? #i ¦ #q
            (sbyte)#n ¦ (ushort)#n ¦ #n.CompareTo(#n) ¦ a.AsSpan(#i & 3).IndexOf(#i) ¦ a.Sum() ¦ @i = -1
            """
        ),
        ['l'] = Split(
            "-#l ¦ #l * 6364136223846793005 ¦ Math.BigMul(#i, #i) ¦ (Int128)#l * #l >> 40"
        ),
        ['d'] = Split(
            "-#d ¦ Math.Sqrt(#d) ¦ Math.Round(#d) ¦ Math.Round(#d, 2) ¦ #p.B ¦ @d = -1e19"
        ),
        ['f'] = Split("-#f ¦ MathF.Floor(#f) ¦ #f * 0.1f ¦ @f = float.NaN"),
        ['m'] = Split("-#m ¦ #m / 1.19m ¦ Math.Round(#m, 2) ¦ decimal.Truncate(#m)"),
        ['b'] = Split(
            """
            #n #c #n ¦ #n #c #n ¦ #n #c #k ¦ #n #c 0 ¦ #q #c #q ¦ !#b ¦ #b && #b ¦ #b || #b ¦ #b ^ #b
            #o is `n ¦ #p is { A: > 2, C: not 0 } ¦ #p == #p ¦ #s == #s ¦ a is [> 0, .., < 9] ¦ Equals(#o, #o)
            """
        ),
        ['s'] = Split(
            """
            Text(#n) ¦ Cut(#s + #s) ¦ #s.ToUpperInvariant() ¦ #s[(#i & 3)..] ¦ new string('x', #i & 7)
            $"{#u:x}{#b,6}" ¦ #s.Replace('1', 'a') ¦ #o?.GetType().Name ¦ #m.ToString("N2", Invariant)
            """
        ),
        ['p'] = Split(
            "new Pair(#i, #d, #y) ¦ #p with { A = #i } ¦ #p + #p ¦ new Pair(@p.C, @p.A, #y)"
        ),
        ['q'] = Split("#i ¦ #q + #q ¦ #o as int? ¦ #s?.Length ¦ @q ??= #i"),
        ['o'] = Split("#n ¦ #s ¦ #p ¦ #q"),
        ['E'] = Split("OverflowException ¦ ArithmeticException ¦ ArgumentException ¦ Exception"),
        ['A'] = Split(
            """
            @T = #T; ¦ @T = #T; ¦ @T = @T; ¦ @n += #n; ¦ @n = #k; ¦ @z ^= #z; ¦ Note(#T); ¦ Note(#n);
            a[#i & 3] += #i; ¦ @p.A = #i; ¦ (@T, @T) = (#T, @T); ¦ Swap(ref @T, ref @T);
            { var t¤ = @T; @T = #T; @T = t¤; } ¦ Cell<`T>.Last = #T; Note(Cell<`T>.Last);
            """
        ),
        ['S'] = Split(
            """
            #A #A ¦ #A #S ¦ #S #S ¦ if (#b) { #S } ¦ if (#b) { #S } else { #S }
            for (var k¤ = 0; k¤ < 3; k¤++) { #S if (#b) continue; @i += k¤; if (#b) break; #S }
            { var k¤ = 0; do { #S } while (++k¤ < 3 && #b); }
            { var k¤ = 0; if (#b) goto M¤; L¤: #S M¤: #A if (k¤++ < 2) goto L¤; }
            switch (#i & 7) { case 0: #S break; case 1: #A goto case 0; case 2: break; default: #S break; }
            switch (#o) { case `n v¤ when #b: @n = v¤; break; case Pair(var w¤, _, _): @i = w¤; #S break; }
            try { #S } catch (#E) { #S } ¦ try { #S } finally { #S } ¦ using (new Pair(#i, 0, 0)) { #S }
            try { #S if (#b) throw new ArgumentException(); #A } catch (#E) when (#b) { #S } finally { #A }
            try { #S } catch (#E) { #A if (#b) throw; } ¦ checked { #S }
            try { #S if (#b) goto L¤; #A } catch when (#b) { goto L¤; } finally { #A } #A L¤:;
            { ref var r¤ = ref (#b ? ref @T : ref @T); #A r¤ = #T; }
            { Span<`n> s¤ = [#n, @n, @n]; s¤[..2].CopyTo(s¤[1..]); foreach (var v¤ in s¤) @n -= v¤; }
            """
        ),
        ['C'] = Split(
            """
            #S ¦ { Func<`T, `T> g¤ = v => { #S return #b ? v : #T; }; @T = g¤(g¤(#T)); }
            { `T G¤(in `T v) { #S return v; } @T = G¤(in @T); }
            foreach (var v in a.Where(v => v > #i).Select(v => #n).Order().Distinct()) { Note(v); #A }
            Note(a.GroupBy(v => v & #i).Select(g => g.Count()).Aggregate(#l, (x, v) => x * v + #l));
            """
        ),
        ['W'] = Split(
            """
            #S ¦ @n += await Later(#n, #b);
            try { #S await Task.Yield(); #S } finally { await Later(1, #b); }
            try { #S } catch (#E) when (#b) { @T = await Later(#T, #b); }
            """
        ),
        ['Y'] = Split("yield return #l; ¦ try { yield return @l; #A } finally { #S } ¦ #G ¦ #G"),
        ['G'] = [Guard("#S")],
    };

    private readonly Random _random = new(seed);
    private int _names;

    /// <summary>Returns a method that takes an <c>int</c>, for the class in Sources/Harness.cs.</summary>
    public string WriteMethod(string name)
    {
        var (result, statement, end) = _random.Next(6) switch
        {
            0 => ("async Task", Guard("#W"), ""),
            1 => ("IEnumerable<long>", "#Y", "yield break;"),
            2 => ("void", Guard("#C"), ""),

            // The interpreter optimizes methods without handlers differently.
            3 => ("void", "#A", ""),
            _ => ("void", "#G", ""),
        };
        string[] lines =
        [
            $"static {result} {name}(int n) {{ int[] a = [n, 1, -n, 5];",
            .. Enumerable
                .Range(0, 2)
                .Select(i =>
                    string.Concat(
                        Types.Select(type =>
                            $"{type.Value.Name} {type.Key}{i} = {type.Value.Start}; "
                        )
                    ) + "n = n / 3 + 1;"
                ),
            .. Enumerable.Range(0, 6).Select(_ => Expand(statement, 4, Pick(Values))),
            string.Concat(Types.Keys.Select(type => $"Note({type}0); Note({type}1); ")),
            $"foreach (var item in a) Note(item); {end} }}",
        ];
        return string.Join('\n', lines);
    }

    private static string Guard(string statement) =>
        $"try {{ {statement} }} catch (Exception e) {{ Note(e); }}";

    private static string[] Split(string patterns) =>
        patterns.Split(['¦', '\n'], StringSplitOptions.TrimEntries);

    [GeneratedRegex("[#@`].")]
    private static partial Regex Placeholder();

    private char Pick(string letters) => letters[_random.Next(letters.Length)];

    private string Pick(string[] patterns) => patterns[_random.Next(patterns.Length)];

    private string Expand(string pattern, int depth, char any)
    {
        var (number, integer) = (Pick(Numbers), Pick(Integers));
        var name = (++_names).ToString(CultureInfo.InvariantCulture);
        return Placeholder()
            .Replace(
                pattern.Replace("¤", $"_{name}", StringComparison.Ordinal),
                match =>
                {
                    var rule = match.Value[1] switch
                    {
                        'T' => any,
                        'n' => number,
                        'z' => integer,
                        var other => other,
                    };
                    return match.Value[0] switch
                    {
                        '`' => Types[rule].Name,
                        '@' => Variable(rule),
                        _ when Types.ContainsKey(rule) => Expression(rule, Math.Min(depth, 2)),
                        _ when rule is 'A' || (rule is 'S' && depth <= 1) => Expand(
                            Pick(Rules['A']),
                            2,
                            Pick(Values)
                        ),
                        _ => Expand(Pick(Rules[rule]), depth - 1, Pick(Values)),
                    };
                }
            );
    }

    private string Variable(char type) => $"{type}{Pick("01")}";

    private string Expression(char type, int depth)
    {
        if (depth <= 0 || _random.Next(5) == 0)
        {
            return Variable(type);
        }

        string[] patterns =
        [
            .. AnyType,
            .. Rules.GetValueOrDefault(type, []),
            .. Numbers.Contains(type, StringComparison.Ordinal) ? Arithmetic : [],
            .. Integers.Contains(type, StringComparison.Ordinal) ? Bits : [],
        ];
        return $"(({Types[type].Name})({Expand(Pick(patterns), depth - 1, type)}))";
    }
}
