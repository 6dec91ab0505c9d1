### Fragments that many messages share.

joined = { $what }；{ $what2 }
labelled = { $name }：{ $what }
explained = { $what }：{ $why }
cells = { $count } 个单元
listed = { $what }，{ $what2 }
no-data = 无数据
too-few-samples = 样本不足
released-lease-validity-unknown = 租约是否有效未知
