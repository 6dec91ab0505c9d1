### Fragments that many messages share.

joined = { $what }; { $what2 }
labelled = { $name }: { $what }
explained = { $what }: { $why }
cells = { $count ->
    [one] { $count } cell
   *[other] { $count } cells
}
