using System.Diagnostics;

namespace Waverless.Scripts.Engine;

/// <summary>Supplies the month names and formats that the engine lacks for several calendars.</summary>
internal static class Calendars
{
    private const string IslamicMonths =
        "محرم,صفر,ربيع الأول,ربيع الآخر,جمادى الأولى,"
        + "جمادى الآخرة,رجب,شعبان,رمضان,شوال,ذو القعدة,ذو الحجة,";
    private const string PersianMonths =
        "فروردین,اردیبهشت,خرداد,تیر,مرداد,شهریور,مهر,آبان,آذر,دی,بهمن,اسفند,";
    private const string HebrewMonths =
        "תשרי,חשוון,כסלו,טבת,שבט,אדר א׳,אדר ב׳,ניסן,אייר,סיוון,תמוז,אב,אלול";

    /// <summary>Values of .NET's internal <c>CalendarId</c>.</summary>
    private enum Kind : ushort
    {
        Hijri = 6,
        Thai = 7,
        Hebrew = 8,
        Persian = 22,
        UmAlQura = 23,
    }

    public static void Install() =>
        Redirects.Wrap(
            Mono.CoreType("System.Globalization.CalendarData"),
            "IcuLoadCalendarDataFromSystem",
            Load,
            LoadOriginal
        );

    private static bool Load(object data, string culture, Kind kind)
    {
        var isLoaded = LoadOriginal(data, culture, kind);
        switch (culture.Split('-')[0], kind)
        {
            case ("ar" or "fa", Kind.Hijri or Kind.UmAlQura):
                SetMonths(data, IslamicMonths);
                break;
            case ("fa", Kind.Persian):
                SetMonths(data, PersianMonths);
                SetFirst(data, "saShortDates", "yyyy/M/d");
                SetFirst(data, "saLongDates", "yyyy MMMM d, dddd");
                SetFirst(data, "saYearMonths", "yyyy MMMM");
                SetFirst(data, "saEraNames", "ه\u200d.ش.");
                break;
            case ("he", Kind.Hebrew):
                data.SetField("saLeapYearMonthNames", HebrewMonths.Split(','));
                SetMonths(data, HebrewMonths.Replace(" א׳", "", StringComparison.Ordinal));
                break;
            case ("th", Kind.Thai):
                SetFirst(data, "saShortDates", "d/M/yyyy");
                SetFirst(data, "saYearMonths", "MMMM yyyy");
                break;
        }

        return isLoaded;
    }

    private static bool LoadOriginal(object data, string culture, Kind kind) =>
        throw new UnreachableException();

    private static void SetFirst(object data, string field, string value) =>
        ((string[])data.GetField(field)!)[0] = value;

    private static void SetMonths(object data, string names)
    {
        foreach (
            var form in (string[])["Month", "AbbrevMonth", "MonthGenitive", "AbbrevMonthGenitive"]
        )
        {
            data.SetField($"sa{form}Names", names.Split(','));
        }
    }
}
